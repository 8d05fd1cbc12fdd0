package coordinator

import "errors"

// IncarnationLetters are those of the id of a group's coordinator that follow its name and a hyphen: 40 random bits. Package replica says
// what they are for.
const IncarnationLetters = 8

// MaxCoordinator is the most letters that a coordinator's name has.
const MaxCoordinator = MaxName - 1 - IncarnationLetters

// Errors of a coordinator that is one of a group.
var (
	// ErrNotLeader is in the error of a command that another coordinator has to take.
	ErrNotLeader = errors.New("this coordinator does not lead")
	// ErrUnknown is in the error of a command that may or may not have been applied: send it again, which is harmless.
	ErrUnknown = errors.New("whether the command was applied is not known")
	// ErrNoPlace is in the error of a coordinator that can't be taken in, however often it asks.
	ErrNoPlace = errors.New("there is no place for it in the group")
)
