library(testthat)

test_check("drey")
