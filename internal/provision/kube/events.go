package kube

// This file reads the events about pods. The fields are those of Event in Kubernetes' API reference (core/v1).

import (
	"net/url"
	"time"
)

// Events is a list of the events about pods.
type Events struct {
	Items []event `json:"items"`
}

type event struct {
	About struct {
		Name string `json:"name"`
	} `json:"involvedObject"`
	Source struct {
		Component string `json:"component"`
	} `json:"source"`
	Type    string    `json:"type"` // Normal or Warning
	Reason  string    `json:"reason"`
	Message string    `json:"message"`
	Last    time.Time `json:"lastTimestamp"`
}

// PodEventSelector is the field selector of Events. It leaves out those that every pod has, and not all of type Normal,
// which is also that of a node autoscaler's answers.
const PodEventSelector = "involvedObject.kind=Pod," +
	"reason!=Scheduled,reason!=Pulling,reason!=Pulled,reason!=Created,reason!=Started,reason!=Killing"

// PodEvents is the path of Events.
var PodEvents = "events?fieldSelector=" + url.QueryEscape(PodEventSelector)

// nodeAnswer is what a node autoscaler says of a pod for which no node has room.
type nodeAnswer int

const (
	noAnswer     nodeAnswer = iota
	nodeComing              // it has asked the cloud for a node
	nodeNotAsked            // no pool can grow to fit the pod
	nodeRefused             // the cloud has failed to provide one
)

// answer interprets the events of Kubernetes' cluster autoscaler and of Karpenter.
func (e *event) answer() nodeAnswer {
	switch {
	case e.Reason == "TriggeredScaleUp", e.Reason == "Nominated":
		return nodeComing
	case e.Reason == "NotTriggerScaleUp", e.Reason == "FailedScheduling" && e.Source.Component == "karpenter":
		return nodeNotAsked
	case e.Reason == "FailedScaleUp":
		return nodeRefused
	}
	return noAnswer
}

// provisionTime is how long a node counts as on its way: the default of the cluster autoscaler's --max-node-provision-time.
const provisionTime = 15 * time.Minute

// scaleUp returns what a node autoscaler has last said of the pod, or the zero value.
func (p *Pod) scaleUp(now time.Time, events Events) Reason {
	latest := map[nodeAnswer]*event{}
	for i := range events.Items {
		e := &events.Items[i]
		isPredecessors := e.Last.Before(p.Metadata.Created) // the pods of a StatefulSet keep their names
		if before := latest[e.answer()]; e.About.Name == p.Metadata.Name && !isPredecessors && (before == nil || e.Last.After(before.Last)) {
			latest[e.answer()] = e
		}
	}
	coming := latest[nodeComing]
	// A refusal comes first: NotTriggerScaleUp follows it, and says only that the pool is backing off.
	for _, e := range []*event{latest[nodeRefused], latest[nodeNotAsked]} {
		if e != nil && (coming == nil || !e.Last.Before(coming.Last)) {
			return Reason{Code: e.Reason, Detail: e.Message}
		}
	}
	if coming == nil || (!coming.Last.IsZero() && now.Sub(coming.Last) > provisionTime) {
		return Reason{}
	}
	return Reason{Code: coming.Reason, Detail: "a node is on its way: " + coming.Message, Starting: true}
}

// lastWarning returns the latest warning about a pod that still applies, or nil.
func (p *Pod) lastWarning(now time.Time, events Events) (last *event) {
	for i := range events.Items {
		e := &events.Items[i]
		if e.About.Name != p.Metadata.Name || e.Type == "Normal" {
			continue
		}
		isOver := (e.Reason == "FailedScheduling" || e.answer() != noAnswer) && p.Spec.Node != ""
		isEarly := e.Reason == "Unhealthy" && now.Sub(p.Metadata.Created) < probeGrace
		if !isOver && !isEarly && (last == nil || e.Last.After(last.Last)) {
			last = e
		}
	}
	return last
}
