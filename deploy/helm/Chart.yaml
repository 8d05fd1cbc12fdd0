apiVersion: v2
name: drey
description: A cluster of drey, which runs the chains of MCMC on many machines
type: application
version: 0.2.0
appVersion: "0.2.0" # the image's default tag
home: https://github.com/drey-sampler/drey
