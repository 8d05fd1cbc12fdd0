package engine

// DeviceLostError says that a device has failed in a way that this process cannot recover from, as a GPU does after an
// illegal address. Any method of an Engine, Executable or Session can return one, and all later calls that reach a device
// of that engine then do too. A new process may succeed.
type DeviceLostError struct {
	// Err is the error of the first call that failed.
	Err error
	// Earlier means that that was another call, so the caller's program is probably not the cause.
	Earlier bool
}

// Error implements error.
func (e *DeviceLostError) Error() string { return "the device failed: " + e.Err.Error() }
