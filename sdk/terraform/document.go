package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// document is a job or another kind of a plan. Its values stay as they were written.
type document map[string]json.RawMessage

// key names a document.
type key struct{ kind, name string }

func (k key) String() string { return fmt.Sprintf("%s %q", k.kind, k.name) }

func (k key) route() string { return k.kind + "s/" + url.PathEscape(k.name) }

// mask stands for a secret in the responses of a node.
const mask = "********"

// secretURLs has, for a field of a job, the member and attribute with the URL that the node makes for it.
var secretURLs = map[string]string{"ping": "ping_url", "hook": "hook_url"}

// readOnly members are left out of an imported document. The node ignores them, so a missing one does no harm.
var readOnly = []string{
	"id", "name", "version", "created_at", "updated_at", "updated_by", "managed_by", "warnings", "warning_details", "health", "held",
	"disabled_reason", "quarantined", "next_run", "last_run", "last_status", "running", "open_runs", "call_counts", "join",
	"copies", "former_job", "next_job", "handover", "stays_on", "holders", "waiters", "other_holders", "key", "value_version", "last_date",
}

func parseDocument(name, text string) (document, error) {
	var parsed document
	if json.Unmarshal([]byte(text), &parsed) != nil || parsed == nil { // the error could quote a secret
		return nil, errors.New("write document = jsonencode({ ... }), or jsonencode(yamldecode(file(...))) for a YAML file")
	}
	if parsed.has("name") && parsed.text("name") != name {
		return nil, errors.New("the document has another name than the resource; remove it from the document")
	}
	parsed.set("name", name)
	return parsed, nil
}

func (d document) has(member string) bool {
	return d[member] != nil && string(d[member]) != "null"
}

// text is "" if the member is no string.
func (d document) text(member string) (text string) {
	_ = json.Unmarshal(d[member], &text)
	return text
}

func (d document) set(member, text string) {
	d[member], _ = json.Marshal(text) // a string has no error
}

// mayName is true if the name occurs anywhere, as in depends_on or ${var:NAME}.
func (d document) mayName(name string) bool {
	for member, value := range d {
		if member != "name" && bytes.Contains(value, []byte(name)) {
			return true
		}
	}
	return false
}

func (d document) version() string { return string(d["version"]) }

// managed returns a field of managed_by, or "".
func (d document) managed(member string) string {
	var managed document
	_ = json.Unmarshal(d["managed_by"], &managed)
	return managed.text(member)
}

var (
	referringFields   = map[string]string{"depends_on": "job", "exclude": "calendar", "only": "calendar", "notify": "notifier"}
	variableReference = regexp.MustCompile(`(\$+)\{var:(\w+)`)
)

// references returns the documents that a node does not delete while this one names them.
func (d document) references() (used []key) {
	for member, value := range d {
		for _, match := range variableReference.FindAllSubmatch(value, -1) {
			if len(match[1]) == 1 && member != "description" && member != "value" {
				used = append(used, key{"variable", string(match[2])})
			}
		}
	}
	for member, kind := range referringFields {
		var items []json.RawMessage
		if json.Unmarshal(d[member], &items) != nil {
			items = []json.RawMessage{d[member]}
		}
		for _, item := range items {
			var named struct{ Job string }
			if json.Unmarshal(item, &named.Job) == nil || json.Unmarshal(item, &named) == nil {
				used = append(used, key{kind, named.Job})
			}
		}
	}
	return used
}

func (d document) refersTo(id key) bool { return slices.Contains(d.references(), id) }

// writable returns the fields of a stored document that a user may write.
func (d document) writable() document {
	writable, urls := maps.Clone(d), slices.Collect(maps.Values(secretURLs))
	maps.DeleteFunc(writable, func(member string, _ json.RawMessage) bool {
		return !d.has(member) || slices.Contains(readOnly, member) || slices.Contains(urls, member)
	})
	if string(d["enabled"]) == "true" {
		delete(writable, "enabled")
	}
	return writable
}

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*":?`) // with the colon, it is a key

// withoutMasks returns the text for the state, in which each masked value is null.
func (d document) withoutMasks() string {
	text, _ := json.Marshal(d) // the values are JSON already
	return jsonString.ReplaceAllStringFunc(string(text), func(token string) string {
		if strings.Contains(token, mask) && !strings.HasSuffix(token, ":") {
			return "null"
		}
		return token
	})
}
