package natsclient

import (
	"context"
	"errors"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// duplicates is a queue's in-memory deduplication window, long enough for a few publish attempts. It is only an
// optimisation.
const duplicates = 30 * time.Second

// consumer is the name of the one durable consumer of a queue, which all its subscribers share.
const consumer = "drey"

// Prepare creates missing streams, consumers and object stores, and applies the limits to existing ones. copies is the
// replication factor, 1 for a single server. Only coordinators need permission to call it.
func Prepare(ctx context.Context, cfg Config, limits transport.Limits, copies int) error {
	if err := limits.Validate(); err != nil {
		return err
	}
	c, err := connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.conn.Close()
	for _, channel := range transport.Channels() {
		if d := channel.Delivery(); d != transport.Queue && d != transport.History {
			continue
		}
		err := insist(ctx, func(ctx context.Context) error {
			_, err := c.js.CreateOrUpdateStream(ctx, streamConfig(channel, limits, copies))
			return err
		})
		if err != nil {
			return fault("prepare stream "+stream(channel), err)
		}
		if channel.Delivery() != transport.Queue {
			continue
		}
		err = insist(ctx, func(ctx context.Context) error {
			_, err := c.js.CreateOrUpdateConsumer(ctx, stream(channel), consumerConfig(limits))
			return err
		})
		if err != nil {
			return fault("prepare consumer of "+stream(channel), err)
		}
	}
	for _, b := range transport.Buckets() {
		err := insist(ctx, func(ctx context.Context) error {
			_, err := c.js.CreateOrUpdateObjectStore(ctx, jetstream.ObjectStoreConfig{Bucket: b.String(), Replicas: copies})
			return err
		})
		if err != nil {
			return fault("prepare object store "+b.String(), err)
		}
	}
	return nil
}

func consumerConfig(limits transport.Limits) jetstream.ConsumerConfig {
	return jetstream.ConsumerConfig{
		Durable: consumer, AckPolicy: jetstream.AckExplicitPolicy, AckWait: limits.AckWait, MaxAckPending: limits.Pending, MaxDeliver: -1,
	}
}

// Reclaim implements transport.Reclaimer by recreating the consumer, which redelivers all stored messages.
func (c *connection) Reclaim(ctx context.Context, channel transport.Channel) error {
	cfg := consumerConfig(transport.DefaultLimits()) // in case someone deleted the consumer and died before recreating it
	err := insist(ctx, func(ctx context.Context) error {
		old, err := c.js.Consumer(ctx, stream(channel), consumer)
		if err == nil {
			var info *jetstream.ConsumerInfo
			if info, err = old.Info(ctx); err == nil && info.NumAckPending == 0 {
				return nil
			}
			if err == nil {
				cfg = info.Config
				err = c.js.DeleteConsumer(ctx, stream(channel), consumer)
			}
		}
		if err != nil && !errors.Is(err, jetstream.ErrConsumerNotFound) {
			return err
		}
		_, err = c.js.CreateOrUpdateConsumer(ctx, stream(channel), cfg)
		return err
	})
	if err != nil {
		return fault("reclaim "+stream(channel), err)
	}
	return nil
}

// insist retries f, with a timeout per attempt. Servers do not reply while they are electing a leader.
func insist(ctx context.Context, f func(context.Context) error) error {
	pause := firstPause
	for {
		once, cancel := context.WithTimeout(ctx, attempt)
		err := f(once)
		cancel()
		if err == nil || !temporary(err) || ctx.Err() != nil {
			return err
		}
		if concurrent.Sleep(ctx, pause) != nil {
			return err
		}
		pause = min(2*pause, lastPause)
	}
}

// Purge implements transport.Purger.
func (c *connection) Purge(ctx context.Context, run transport.RunID) error {
	for _, channel := range transport.Channels() {
		if d := channel.Delivery(); d != transport.Queue && d != transport.History {
			continue
		}
		once, cancel := context.WithTimeout(ctx, replyTime)
		s, err := c.js.Stream(once, stream(channel))
		if err == nil {
			err = s.Purge(once, jetstream.WithPurgeSubject(transport.Filter{Channel: channel, Run: run}.String()))
		}
		cancel()
		if err != nil {
			return fault("purge "+stream(channel), err)
		}
	}
	return nil
}

// stream returns the name of a channel's stream.
func stream(c transport.Channel) string { return "drey-" + c.String() }

func streamConfig(c transport.Channel, limits transport.Limits, copies int) jetstream.StreamConfig {
	cfg := jetstream.StreamConfig{
		Name: stream(c), Subjects: []string{transport.Filter{Channel: c}.String()}, Replicas: copies, Duplicates: duplicates,
		Retention: jetstream.WorkQueuePolicy, Discard: jetstream.DiscardNew, MaxMsgs: limits.QueueMessages, MaxBytes: limits.QueueBytes,
	}
	if c.Delivery() == transport.History {
		cfg.Retention, cfg.Discard = jetstream.LimitsPolicy, jetstream.DiscardOld
		cfg.MaxMsgs, cfg.MaxBytes = -1, limits.HistoryBytes
	}
	return cfg
}
