package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/kube"
)

func (c *command) certs() *cobra.Command {
	var hosts, people []string
	secrets := ""
	cmd := &cobra.Command{
		Use: "certs DIR [flags]", Short: "Create a trial set of TLS certificates and keys for a cluster",
		Args: func(cmd *cobra.Command, args []string) error {
			if secrets != "" {
				return arguments()(cmd, args)
			}
			return arguments("DIR")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			all := append([]string{"localhost", "127.0.0.1", "::1"}, hosts...)
			if secrets != "" {
				return c.storeCertsAsSecrets(cmd.Context(), secrets, all)
			}
			if len(people) > 0 && auth.HasAuthority(args[0]) {
				return c.clientCerts(args[0], people)
			}
			if err := auth.WriteTrial(args[0], all, time.Now()); err != nil {
				return asUsage(err)
			}
			if err := c.clientCerts(args[0], people); err != nil {
				return err
			}
			return say(c.Out, fmt.Sprintf("%s: directories for --certs: %s, %s, %s, %s, %s; %s has the CA's key: keep it private\n",
				args[0], auth.Coordinator, auth.Worker, auth.Client, auth.Viewer, auth.Server, auth.AuthorityDir))
		},
	}
	cmd.Flags().StringSliceVar(&hosts, "hosts", nil, "comma-separated host `names` and addresses of the coordinators, besides localhost")
	cmd.Flags().StringSliceVar(&people, "client", nil, "also create a client certificate for each `person` (comma-separated); only those if DIR has certificates")
	cmd.Flags().StringVar(&secrets, "secrets", "", "in a Kubernetes pod: store them as Secrets with the prefix `NAME` instead of in DIR, unless they exist")
	return cmd
}

// clientCerts creates client certificates for named users, beside those of a cluster.
func (c *command) clientCerts(dir string, people []string) error {
	for _, name := range people {
		if err := auth.WritePerson(dir, name, time.Now()); err != nil {
			return asUsage(err)
		}
		if err := say(c.Out, fmt.Sprintf("%s: the --certs directory of %s, who is then named in drey ls\n", filepath.Join(dir, name), name)); err != nil {
			return err
		}
	}
	return nil
}

// minCertValidity is how long existing certificates must remain valid to be kept.
const minCertValidity = 365 * 24 * time.Hour

// storeCertsAsSecrets stores certificates in this pod's namespace, as Secrets whose names have a prefix.
func (c *command) storeCertsAsSecrets(ctx context.Context, name string, hosts []string) error {
	own, err := kube.Own()
	if err != nil {
		return err
	}
	written, err := auth.Keep(own.Secrets(ctx, name), hosts, time.Now(), minCertValidity)
	if err != nil {
		return err
	}
	if len(written) == 0 {
		return say(c.Out, "all certificates exist\n")
	}
	return say(c.Out, fmt.Sprintf("made certificates: %s\n", strings.Join(written, ", ")))
}
