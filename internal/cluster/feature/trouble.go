package feature

// LostDevices is a coordinator's ability to count the devices that fail in a run, and to fail the run after the second.
const LostDevices = "lost devices"

// Kinds of reasons that travel as prefixes of their text, where earlier versions can display them.
const (
	// TroublePrefix follows transport.Unfit in the Release of a worker whose storage, disk or memory has failed.
	TroublePrefix = "trouble: "
	// DeviceLostPrefix follows transport.Unfit in the Release of a worker whose device has failed. Its one lease names the
	// run that is to blame, and has epoch 0 if the worker held no pack of it.
	DeviceLostPrefix = "the device failed: "
	// NoWorkerPrefix begins the error of a run that has failed because all workers have such trouble.
	NoWorkerPrefix = "no worker can do the work"
)
