package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// edit is the change of one resource, in a plan or in an apply.
type edit struct {
	id, formerID   key
	planned, prior attributes   // nil for a resource that is deleted, or new
	secret         types.String // value_wo, which only the configuration has
	isPriorRead    bool         // see isReadKey
}

func (r *documentResource) newEdit(ctx context.Context, config tfsdk.Config, planned, prior attributes, diags *diag.Diagnostics) *edit {
	e := &edit{id: key{r.kind, planned.text("name")}, formerID: key{r.kind, prior.text("name")}, planned: planned, prior: prior}
	if r.kind == "variable" && planned != nil {
		diags.Append(config.GetAttribute(ctx, path.Root("value_wo"), &e.secret)...)
		planned["value_wo"] = types.StringNull()
	}
	return e
}

func (e *edit) keeps(name string) bool { return e.prior != nil && e.planned[name].Equal(e.prior[name]) }

func (e *edit) isRenamed() bool { return e.prior != nil && !e.keeps("name") }

func (e *edit) isSame() bool {
	return e.keeps("name") && e.keeps("document") && e.keeps("value_wo_version")
}

// sendsSecret is false for a change of other fields, because an ephemeral value can differ in each run.
func (e *edit) sendsSecret() bool {
	undoesDrift := e.isPriorRead && !e.keeps("document")
	return !e.secret.IsNull() && (!e.keeps("name") || !e.keeps("value_wo_version") || undoesDrift)
}

func (e *edit) addSecret(wanted document) error {
	if e.secret.IsNull() != e.planned["value_wo_version"].IsNull() {
		return errors.New("set value_wo and value_wo_version together")
	}
	if e.secret.IsNull() {
		return nil
	}
	isOfUser := !e.isPriorRead || !e.keeps("document")
	if isOfUser && (wanted.has("value") || string(wanted["secret"]) == "false") {
		return errors.New("with value_wo, the variable is secret and its document has no value")
	}

	wanted["secret"] = []byte("true")
	wanted.set("value", mask) // keeps the stored value
	if e.sendsSecret() {
		wanted.set("value", e.secret.ValueString())
	}
	return nil
}

// prepare returns what the node has under the planned name, or nil, and the document to send. The caller holds c.writing.
func (c *cluster) prepare(ctx context.Context, e *edit) (stored, wanted document, err error) {
	if wanted, err = parseDocument(e.id.name, e.planned.text("document")); err != nil {
		return nil, nil, err
	}
	if stored, err = c.get(ctx, e.id); err != nil {
		return nil, nil, err
	}

	if e.isPriorRead && e.keeps("document") { // The text lacks the secrets, and the masks of the node keep them.
		former, err := c.get(ctx, e.formerID)
		if err != nil {
			return nil, nil, err
		}
		if former != nil {
			wanted = former.writable()
			wanted.set("name", e.id.name)
		}
	}
	if c.renamesJob(e, stored) {
		wanted.set("previous_name", e.formerID.name)
	}
	return stored, wanted, e.addSecret(wanted)
}

// renamesJob is false if one of the two names passes between resources. A job must not get the history of another job.
func (c *cluster) renamesJob(e *edit, stored document) bool {
	if e.id.kind != "job" || !e.isRenamed() {
		return false
	}
	takesName := stored != nil || c.released[e.id]
	givesName := c.claimed[e.formerID] || c.intents.handovers.has(e.formerID)
	return !takesName && !givesName
}

// mayWrite is false if the edit would overwrite somebody else's document. Terraform does not tell a replacement under
// create_before_destroy from a new resource, so a new resource may take over an equal document of its source.
func (c *cluster) mayWrite(e *edit, stored document, found *entry) bool {
	switch {
	case e.keeps("name"):
		return true
	case stored == nil:
		return e.prior != nil || found.PreviousName == ""
	case c.claimed[e.id]:
		return false
	case c.released[e.id]:
		return true
	}
	return c.owns(stored) && (e.prior != nil || !found.differs())
}

func existsError(id key) error {
	return fmt.Errorf("it exists already. Choose another name, or import it:\n\n  import {\n    to = chronos_%s.NAME\n    id = %q\n  }\n\n"+
		"If you have only renamed the resource, add a moved block. To replace it, remove create_before_destroy", id.kind, id.name)
}

// store writes the document. It returns true if the resource has left another document behind.
func (c *cluster) store(ctx context.Context, e *edit, diags *diag.Diagnostics) (found *entry, hasMoved bool, err error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	stored, wanted, err := c.prepare(ctx, e)
	if err != nil {
		return nil, false, err
	}

	onConflict := "replace"
	if stored == nil && e.prior == nil {
		onConflict = "skip"
	} else if stored != nil && !e.keeps("name") {
		if found, err = c.plan(ctx, e.id, wanted); err != nil {
			return nil, false, err
		}
		if !c.mayWrite(e, stored, found) {
			return nil, false, existsError(e.id)
		}
	}
	if found, err = c.apply(ctx, onConflict, e.id, wanted); err != nil {
		return nil, false, err
	}
	if found.Action == "skip" { // Somebody else was faster, or a one-time job has finished.
		if theirs, err := c.get(ctx, e.id); theirs != nil || err != nil {
			return nil, false, errors.Join(existsError(e.id), err)
		}
	}

	// Somebody may have renamed the job by hand since the plan. Then it has the new name already.
	isSameJob := wanted.text("previous_name") == e.formerID.name || stored.text("id") == e.prior.text("id")
	isJobRenamed := e.isRenamed() && isSameJob
	if isJobRenamed {
		c.released[e.formerID] = true
	}
	c.claimed[e.id] = true
	delete(c.postponed, e.id)
	c.deletePostponed(ctx, diags)
	return found, e.isRenamed() && !isJobRenamed, nil
}
