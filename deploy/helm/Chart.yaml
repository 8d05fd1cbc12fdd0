apiVersion: v2
name: drey
description: A cluster of drey, which runs the chains of MCMC on many machines
type: application
version: 0.1.0
appVersion: "1" # the image's default tag, as in make image
home: https://github.com/drey-sampler/drey
