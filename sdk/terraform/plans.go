package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"
)

// cluster asks for the plans of single documents (docs/guides/files.md#write-and-apply-files).
type cluster struct {
	*client
	source string

	// Terraform plans a resource after those that it refers to. The node checks a job together with their documents,
	// which it does not have yet. A nil document is unknown until the apply.
	lock    sync.Mutex
	pending map[key]document
	intents intents

	// Within one apply, names pass between resources in any order. So one resource writes at a time.
	writing   sync.RWMutex
	claimed   map[key]bool // a resource has written the document
	released  map[key]bool // a resource has given up the name
	postponed map[key]key  // released but still in use; the value has the id of a job
}

func newCluster(api *client, servers, source string) *cluster {
	return &cluster{client: api, source: source, pending: map[key]document{},
		intents: intents{kept: map[key]key{}, users: map[key]key{}, removed: map[key]bool{}, left: map[key]bool{},
			handovers: handovers{owner: servers + "\n" + source}},
		claimed: map[key]bool{}, released: map[key]bool{}, postponed: map[key]key{}}
}

func (c *cluster) owns(stored document) bool { return stored.managed("source") == c.source }

// get reads a document by its id or name. It returns nil if there is none.
func (c *cluster) get(ctx context.Context, id key) (document, error) {
	var stored document
	err := c.call(ctx, http.MethodGet, id.route()+"?consistent=true", nil, &stored)
	if hasStatus(err, http.StatusNotFound) || (err == nil && stored.version() == "0") { // 0: a lock that only jobs name
		return nil, nil
	} else if err != nil {
		return nil, err
	} else if !stored.has("name") {
		return nil, errors.New("the answer has no name; is the server Chronos?")
	}
	return stored, nil
}

type plan struct{ Refused, Changes, Unchanged []entry }

type entry struct {
	Kind, Name, ID, Action string
	PreviousName           string `json:"previous_name"`
	Changes                []struct {
		Field    string
		From, To json.RawMessage
	}
	Effects            []struct{ Level, Text string }
	Warnings           []string
	StandingWarnings   []string `json:"standing_warnings"`
	SecretsDiffer      bool     `json:"secrets_differ"`
	SecretsNotCompared bool     `json:"secrets_not_compared"`
	Problem            *problem
}

func (e *entry) differs() bool { return len(e.Changes) > 0 || e.SecretsDiffer }

var errUnknownReference = errors.New("it names a document that is unknown until the apply")

func (c *cluster) setPending(id key, wanted document) {
	c.lock.Lock()
	defer c.lock.Unlock()
	c.pending[id] = wanted
}

// withPending returns the document and the pending ones that it may name, also through others.
func (c *cluster) withPending(id key, wanted document) (documents map[key]document, isComplete bool) {
	c.lock.Lock()
	defer c.lock.Unlock()
	documents, isComplete = map[key]document{id: wanted}, true
	for queue := []document{wanted}; len(queue) > 0; queue = queue[1:] {
		for other, pending := range c.pending {
			switch {
			case documents[other] != nil || !queue[0].mayName(other.name):
			case pending == nil:
				isComplete = false
			default:
				documents[other] = pending
				queue = append(queue, pending)
			}
		}
	}
	return documents, isComplete
}

// post returns the entry of one of the documents; if the node refuses that one, an error.
func (c *cluster) post(ctx context.Context, route, onConflict string, id key, documents map[key]document) (*entry, error) {
	request := map[string]any{"source": c.source, "show": "all", "on_conflict": onConflict}
	for other, wanted := range documents {
		list, _ := request[other.kind+"s"].([]document)
		request[other.kind+"s"] = append(list, wanted)
	}
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	var answer plan
	var refusal *problem
	err = c.call(ctx, http.MethodPost, route, body, &answer)
	if errors.As(err, &refusal) && refusal.Plan != nil && len(refusal.Plan.Refused) > 0 {
		answer = *refusal.Plan
	} else if err != nil {
		return nil, err
	}
	for _, found := range slices.Concat(answer.Refused, answer.Changes, answer.Unchanged) {
		if found.Kind != id.kind || found.Name != id.name {
			continue
		}
		if found.Problem != nil {
			found.Problem.isOfDocument = true
			return nil, found.Problem
		}
		if found.Action != "refuse" {
			return &found, nil
		}
	}
	return nil, errors.Join(err, errors.New("the node has not accepted the document"))
}

func (c *cluster) plan(ctx context.Context, id key, wanted document) (*entry, error) {
	documents, isComplete := c.withPending(id, wanted)
	found, err := c.post(ctx, "plans", "replace", id, documents)
	if !isComplete && hasStatus(err, http.StatusUnprocessableEntity) {
		err = fmt.Errorf("%w:\n%v", errUnknownReference, err)
	}
	if err != nil || found.Action != "unchanged" {
		c.setPending(id, wanted)
	}
	return found, err
}

// apply with onConflict "skip" leaves a document alone that exists.
func (c *cluster) apply(ctx context.Context, onConflict string, id key, wanted document) (*entry, error) {
	found, err := c.post(ctx, "plans:apply", onConflict, id, map[key]document{id: wanted})
	c.lock.Lock()
	defer c.lock.Unlock()
	delete(c.pending, id)
	return found, err
}

// hidesValues is true for the fields that can hold what only Terraform knows to be sensitive.
func hidesValues(field string) bool {
	first, _, _ := strings.Cut(field, "/")
	return slices.Contains([]string{"config", "value", "params", "each", "hook", "description", "tags", "expect"}, first)
}

// report shows the entry as a warning, the only text that a provider can add to a plan. The marks are those of chronosctl.
func (e *entry) report(diags *diag.Diagnostics) {
	var lines []string
	for _, change := range e.Changes {
		field := strings.TrimPrefix(change.Field, "/")
		switch {
		case e.Action != "update" && (e.Kind != "job" || !hidesJobs()): // Terraform shows the new document, or it is a secret
		case e.Action != "update" && hidesValues(field):
			lines = append(lines, "+ "+field)
		case e.Action != "update":
			lines = append(lines, fmt.Sprintf("+ %s: %s", field, change.To))
		case hidesValues(field):
			lines = append(lines, "~ "+field)
		default:
			lines = append(lines, fmt.Sprintf("~ %s: %s -> %s", field, change.From, change.To))
		}
	}
	if e.SecretsDiffer {
		lines = append(lines, "~ a secret")
	}
	for _, effect := range e.Effects {
		mark := "> "
		if effect.Level == "warning" {
			mark = "! "
		}
		lines = append(lines, mark+effect.Text)
	}
	for _, warning := range slices.Concat(e.Warnings, e.StandingWarnings) {
		lines = append(lines, "! "+warning)
	}
	if e.SecretsNotCompared {
		lines = append(lines, "! secrets not compared; that needs the token of an editor")
	}
	if len(lines) > 0 { // Terraform would merge warnings with the same summary
		diags.AddWarning(fmt.Sprintf("Chronos on the %s", key{e.Kind, e.Name}), strings.Join(lines, "\n"))
	}
}
