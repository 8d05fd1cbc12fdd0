package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/provision/kube"
)

func (c *command) certs() *cobra.Command {
	var hosts, readers, users, admins, clients, revoked []string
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
			if secrets != "" && len(readers)+len(users)+len(admins)+len(revoked) > 0 {
				return usage("certs: --reader, --user, --admin and --revoke need a DIR, not --secrets")
			}
			if secrets != "" {
				return c.storeCertsAsSecrets(cmd.Context(), secrets, all)
			}
			people := slices.Concat(identities(auth.Reader, readers), identities(auth.User, users), identities(auth.Client, append(admins, clients...)))
			switch {
			case len(revoked) > 0 && len(people) > 0:
				return usage("certs: --revoke creates no certificates: use a command of its own")
			case len(revoked) > 0:
				return c.revokeCerts(args[0], revoked)
			case len(people) > 0 && auth.HasAuthority(args[0]):
				return c.personalCerts(args[0], people)
			}
			if err := auth.WriteTrial(args[0], all, time.Now()); err != nil {
				return asUsage(err)
			}
			if err := c.personalCerts(args[0], people); err != nil {
				return err
			}
			return say(c.Out, fmt.Sprintf("%s: directories for --certs: %s, %s, %s, %s, %s; %s has the CA's key: keep it private\n",
				args[0], auth.Coordinator, auth.Worker, auth.Client, auth.Viewer, auth.Server, auth.AuthorityDir))
		},
	}
	cmd.Flags().StringSliceVar(&hosts, "hosts", nil, "comma-separated host `names` and addresses of the coordinators, besides localhost")
	cmd.Flags().StringSliceVar(&users, "user", nil, "also create a certificate for each `person` (comma-separated), "+
		"who may change only their own runs; only those if DIR has certificates")
	cmd.Flags().StringSliceVar(&readers, "reader", nil, "like --user, but each `person` may change nothing")
	cmd.Flags().StringSliceVar(&admins, "admin", nil, "like --user, but each `person` may change all runs and drain workers")
	cmd.Flags().StringSliceVar(&clients, "client", nil, "an older name of --admin: each `person` is an administrator")
	cmd.Flags().StringSliceVar(&revoked, "revoke", nil, "revoke the certificate in DIR/`NAME`; coordinators need no restart")
	cmd.Flags().StringVar(&secrets, "secrets", "", "in a Kubernetes pod: store them as Secrets with the prefix `NAME` instead of in DIR, unless they exist")
	return cmd
}

func identities(role auth.Role, names []string) (out []auth.Identity) {
	for _, name := range names {
		out = append(out, auth.Identity{Role: role, Name: name})
	}
	return out
}

// personalCerts creates certificates for people, beside those of a cluster.
func (c *command) personalCerts(dir string, people []auth.Identity) error {
	for _, id := range people {
		if err := auth.WritePerson(dir, id, time.Now()); err != nil {
			return asUsage(err)
		}
		rights := map[auth.Role]string{
			auth.Reader: "a reader, who may change nothing", auth.User: "a user, who may change only their own runs",
			auth.Client: "an administrator, who may change all runs",
		}[id.Role]
		if err := say(c.Out, fmt.Sprintf("%s: the --certs directory of %s, %s\n", filepath.Join(dir, id.Name), id.Name, rights)); err != nil {
			return err
		}
	}
	return nil
}

// revokeCerts revokes the certificates in the named directories of a set.
func (c *command) revokeCerts(dir string, names []string) (err error) {
	list := ""
	for _, name := range names {
		if list, err = auth.Revoke(dir, name); err != nil {
			return usage("certs: --revoke %s: %w", name, err)
		}
	}
	return say(c.Out, fmt.Sprintf("revoked %s in %s: copy that file into the --certs directory of each coordinator that reads another\n",
		strings.Join(names, ", "), list))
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
