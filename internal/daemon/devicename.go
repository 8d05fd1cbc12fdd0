package daemon

import (
	"strings"

	"github.com/drey-sampler/drey/pkg/transport"
)

// deviceVariables select a process's GPUs or TPU chips, from the outermost selection inwards. In a container, and in a Slurm
// job that is confined to its GPUs, CUDA numbers them from 0 whichever they are.
var deviceVariables = []string{"SLURM_JOB_GPUS", "SLURM_STEP_GPUS", "NVIDIA_VISIBLE_DEVICES", "CUDA_VISIBLE_DEVICES", "TPU_VISIBLE_CHIPS"}

// deviceName identifies the devices of a worker on a host, as in transport.Register.
func deviceName(host string, getenv func(string) string) string {
	parts := []string{host}
	for _, variable := range deviceVariables {
		switch value := getenv(variable); {
		case strings.HasPrefix(value, "GPU-"), strings.HasPrefix(value, "MIG-"): // UUIDs, which outlast a pod's host name
			parts = []string{value}
		case value != "":
			parts = append(parts, variable+"="+value)
		}
	}
	name := strings.Join(parts, " ")
	return strings.ToValidUTF8(name[:min(len(name), maxDeviceName)], "")
}

// maxDeviceName is the limit of transport.Register.Devices in bytes.
const maxDeviceName = 16 * transport.MaxToken
