# Finds the drey executable, and installs it from a release archive.

releases <- "https://github.com/drey-sampler/drey/releases/download"

executable <- function() {
  named <- Sys.getenv("DREY_BINARY")
  if (nzchar(named)) {
    if (!is_file(named)) fail("DREY_BINARY is ", named, ", but there is no such file")
    return(absolute(named))
  }
  found <- Filter(is_file, c(file.path(install_dir(), executable_name()), unname(Sys.which("drey"))))
  if (length(found) == 0) {
    fail(
      "the drey executable was not found: install it with drey::install_drey(), ",
      "or set the environment variable DREY_BINARY to its path"
    )
  }
  absolute(found[[1]])
}

install_drey <- function(from = NULL, sha256 = NULL) {
  # Beside its destination, so that renaming it doesn't cross file systems.
  staging <- tempfile("install-", dirname(install_dir()))
  create_dir(staging)
  on.exit(unlink(staging, recursive = TRUE))

  archive <- choose_archive(from, sha256, staging)
  file <- fetch(archive$location, staging)
  actual <- digest::digest(file = file, algo = "sha256")
  if (actual != archive$sha256) {
    fail(archive$location, " has the SHA-256 checksum ", actual, ", not ", archive$sha256, ": download it again")
  }
  unpacked <- unpack(file, staging)
  version <- version_of(file.path(unpacked, executable_name()), archive$location)
  replace_dir(install_dir(), unpacked)
  path <- absolute(file.path(install_dir(), executable_name()))
  message("Installed ", version, " as ", path)
  if (nzchar(Sys.getenv("DREY_BINARY"))) message("DREY_BINARY is set, and takes precedence over it")
  invisible(path)
}

install_dir <- function() file.path(tools::R_user_dir("drey", "data"), "release")

executable_name <- function() if (.Platform$OS.type == "windows") "drey.exe" else "drey"

# Returns how `make dist` ends the name of a platform's archive. The name begins with the version.
archive_suffix <- function(system = Sys.info()[["sysname"]], arch = R.version$arch) {
  # Windows on Arm emulates amd64.
  processor <- if (system == "Windows") "amd64" else c(x86_64 = "amd64", aarch64 = "arm64", arm64 = "arm64")[arch]
  if (!system %in% c("Linux", "Darwin", "Windows") || is.na(processor)) {
    fail("drey has no release for ", system, " on ", arch, ": build it with Go, and set DREY_BINARY to its path")
  }
  paste0("-", tolower(system), "-", processor, if (system == "Windows") ".zip" else ".tar.gz")
}

# Returns the `location` and the `sha256` of the archive that `from` names or holds. Downloads go into dir.
choose_archive <- function(from, sha256, dir) {
  about <- utils::packageDescription("drey") # make dist adds the release's version, which may have a suffix
  from <- from %||% paste0(releases, "/v", about[["Config/drey/version"]] %||% about$Version)
  if (!is_string(from)) fail("from must be the path or URL of a release archive, or of a directory that has it")
  name <- if (grepl("\\.(zip|tar\\.gz)$", from)) basename(from)
  if (!is.null(sha256)) {
    if (is.null(name) || !is_string(sha256)) fail("sha256 must be the checksum of one archive, which from must name")
    return(list(location = from, sha256 = tolower(sha256)))
  }
  prefix <- if (is.null(name)) sub("[/\\\\]*$", "/", from) else substr(from, 1, nchar(from) - nchar(name))
  sums <- paste0(prefix, "SHA256SUMS")
  remedy <- ": keep a release's SHA256SUMS beside its archive, or give the archive's checksum as sha256"
  lines <- readLines(fetch(sums, dir, remedy), warn = FALSE)
  names <- substring(lines, 67) # after the checksum and two spaces
  found <- which(if (is.null(name)) endsWith(names, archive_suffix()) else names == name)
  if (length(found) != 1) fail(sums, " does not list ", name %||% paste0("drey-VERSION", archive_suffix()), " once")
  list(location = paste0(prefix, names[[found]]), sha256 = substr(lines[[found]], 1, 64))
}

# Returns the path of a local file, after downloading it into a directory if it is a URL.
fetch <- function(location, dir, remedy = "") {
  if (!is_url(location)) {
    if (!is_file(location)) fail("there is no file ", location, remedy)
    return(absolute(location))
  }
  old <- options(timeout = max(600, getOption("timeout"))) # R allows a download 60 seconds by default
  on.exit(options(old))
  path <- file.path(dir, basename(location))
  outcome <- tryCatch(
    utils::download.file(location, path, mode = "wb", quiet = TRUE),
    warning = identity, error = identity
  )
  if (inherits(outcome, "condition")) fail("cannot download ", location, " (", conditionMessage(outcome), ")", remedy)
  path
}

# Unpacks an archive, and returns the directory that holds the executable and its licences.
unpack <- function(file, dir) {
  to <- file.path(dir, "unpacked")
  if (endsWith(file, ".zip")) utils::unzip(file, exdir = to) else utils::untar(file, exdir = to, tar = "internal")
  found <- Filter(is_file, file.path(list.dirs(to, recursive = FALSE), executable_name()))
  if (length(found) != 1) {
    fail(basename(file), " has no ", executable_name(), ": this computer needs drey-VERSION", archive_suffix())
  }
  Sys.chmod(found, "755") # unzip drops the mode
  dirname(found)
}

version_of <- function(path, archive) {
  tryCatch(trimws(processx::run(path, "version")$stdout), error = function(e) {
    fail("the executable in ", archive, " does not run on this computer, which needs drey-VERSION", archive_suffix())
  })
}

replace_dir <- function(old, new) {
  unlink(old, recursive = TRUE)
  if (!suppressWarnings(file.rename(new, old))) fail("cannot replace ", old, ": is drey running?")
}
