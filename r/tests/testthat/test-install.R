test_that("archives are named as make dist names them", {
  expect_identical(archive_suffix("Linux", "x86_64"), "-linux-amd64.tar.gz")
  expect_identical(archive_suffix("Darwin", "aarch64"), "-darwin-arm64.tar.gz")
  expect_identical(archive_suffix("Windows", "x86_64"), "-windows-amd64.zip")
  expect_error(archive_suffix("Linux", "ppc64le"), "no release")
})

test_that("install_drey() verifies an archive, and installs the executable where it is found", {
  needs()
  skip_on_os("windows") # where R can't write a zip file by itself
  release <- withr::local_tempdir(pattern = "a b ")
  dir.create(file.path(release, "top"))
  file.copy(executable(), file.path(release, "top", "drey"))
  writeLines("terms", file.path(release, "top", "LICENSE"))
  name <- paste0("drey-1.2.3-dev", archive_suffix())
  archive <- file.path(release, name)
  withr::with_dir(release, utils::tar(archive, "top", "gzip", compression_level = 0, tar = "internal"))
  checksum <- digest::digest(file = archive, algo = "sha256")
  sums <- function(line) writeLines(line, file.path(release, "SHA256SUMS"))

  withr::local_envvar(R_USER_DATA_DIR = withr::local_tempdir(pattern = "c d "), DREY_BINARY = NA, PATH = "")
  expect_error(executable(), "install_drey()", fixed = TRUE)
  expect_error(install_drey(release), "keep a release's SHA256SUMS")
  sums(paste0(checksum, "  drey-1.2.3-plan9-amd64.tar.gz"))
  expect_error(install_drey(release), "does not list")
  sums(paste0(strrep("0", 64), "  ", name))
  expect_error(install_drey(release), paste("has the SHA-256 checksum", checksum))
  expect_length(list.files(dirname(install_dir())), 0)

  expect_message(install_drey(archive, sha256 = checksum), "Installed drey")
  sums(paste0(checksum, "  ", name))
  path <- quietly(install_drey(paste0("file://", release)))
  expect_identical(executable(), path)
  expect_setequal(list.files(dirname(install_dir()), recursive = TRUE), c("release/drey", "release/LICENSE"))

  withr::local_envvar(DREY_BINARY = file.path(release, "nothing"))
  expect_error(executable(), "DREY_BINARY is")
})
