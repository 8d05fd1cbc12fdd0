package provision

import (
	"fmt"
	"regexp"
	"strings"
)

// NoSelector is the node selector that removes an earlier one.
const NoSelector = "none"

// The syntax of labels, from "Labels and Selectors" in Kubernetes' manual. A key is a name with an optional DNS subdomain
// before it, and a value is a name or empty.
const (
	labelName = `[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?`
	dnsLabel  = `[a-z0-9]([-a-z0-9]*[a-z0-9])?`
)

var labelPair = regexp.MustCompile(`^(` + dnsLabel + `(\.` + dnsLabel + `)*/)?` + labelName + `=(` + labelName + `)?$`)

// ParseNodeSelector parses labels in the form KEY=VALUE, with commas between. "" and NoSelector have none.
func ParseNodeSelector(text string) (map[string]string, error) {
	if text == "" || text == NoSelector {
		return nil, nil
	}
	labels := map[string]string{}
	for pair := range strings.SplitSeq(text, ",") {
		if pair = strings.TrimSpace(pair); !labelPair.MatchString(pair) {
			return nil, fmt.Errorf("%q is not a label: want KEY=VALUE, such as cloud.google.com/gke-accelerator=nvidia-l4", pair)
		}
		key, value, _ := strings.Cut(pair, "=")
		if _, repeated := labels[key]; repeated {
			return nil, fmt.Errorf("%s appears twice, but a node has one value for each label", key)
		}
		labels[key] = value
	}
	return labels, nil
}
