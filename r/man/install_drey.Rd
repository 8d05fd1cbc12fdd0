\name{install_drey}
\alias{install_drey}
\alias{executable}
\title{Install or Find the drey Executable}
\description{
\code{install_drey()} verifies the checksum of a release archive, and unpacks it into
\code{tools::R_user_dir("drey")}, replacing an earlier installation. Nothing else in the package downloads anything.

\code{executable()} finds the executable that the package runs: that of the environment variable \env{DREY_BINARY},
or else the installed one, or else \command{drey} on the \env{PATH}.
}
\usage{
install_drey(from = NULL, sha256 = NULL)

executable()
}
\arguments{
  \item{from}{The path or URL of a release archive, or of a directory with a release's files, from which the archive
    for this computer is taken. By default the published release that has this package's version.}
  \item{sha256}{The archive's checksum. By default it is read from the file \file{SHA256SUMS} beside the archive.}
}
\value{The path of the executable; for \code{install_drey()}, invisibly.}
\examples{
\dontrun{
drey::install_drey("~/Downloads/dist")
system2(drey::executable(), "doctor")
}
}
