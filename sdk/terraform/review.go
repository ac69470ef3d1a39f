package main

// Terraform plans each resource again during the apply, and the second plan must agree with the first.

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

func (r *documentResource) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	diags := &resp.Diagnostics
	e := r.newEdit(ctx, req.Config, attributesOf(ctx, req.Plan.Get, diags), attributesOf(ctx, req.State.Get, diags), diags)
	e.isPriorRead = isRead(ctx, req.Private, diags)
	replaced, more := req.Private.GetKey(ctx, "name")
	if diags.Append(more...); diags.HasError() {
		return
	}
	if e.planned == nil {
		if r.cluster != nil {
			reportError("delete", e.formerID, r.cluster.planRemoval(ctx, e.formerID, diags), diags)
		}
		return
	}

	if e.prior != nil {
		// For a replacement, Terraform asks again without the state, but with this private data.
		diags.Append(resp.Private.SetKey(ctx, "name", []byte(strconv.Quote(e.formerID.name)))...)
	}
	if e.isRenamed() && r.cluster != nil {
		reportError("plan", e.formerID, r.cluster.intents.leave(e.formerID), diags)
	}
	if e.isRenamed() && r.kind != "job" {
		isMove, err := r.isMove(ctx, e)
		if !isMove {
			reportError("plan", e.id, err, diags)
			resp.RequiresReplace.Append(path.Root("name"))
			return
		}
	}

	// An unknown version makes Terraform plan an update.
	e.planned["version"], e.planned["edited_at"] = types.StringUnknown(), types.StringUnknown()
	if e.prior != nil && !e.isRenamed() {
		e.planned["id"] = e.prior["id"]
	}
	switch {
	case r.cluster == nil || e.planned["name"].IsUnknown():
	case e.planned["document"].IsUnknown() || (e.sendsSecret() && e.secret.IsUnknown()):
		r.cluster.setPending(e.id, nil)
		reportError("plan", e.id, r.cluster.intents.keep(e, nil), diags)
	default:
		reportError("plan", e.id, r.review(ctx, e, string(replaced) == strconv.Quote(e.id.name), diags), diags)
	}
	e.planned.store(ctx, resp.Plan.SetAttribute, diags)
}

// isMove is true if the new name comes from another resource, as when the list of a count loses an element.
func (r *documentResource) isMove(ctx context.Context, e *edit) (bool, error) {
	if r.cluster == nil || e.planned["name"].IsUnknown() {
		return false, nil
	}
	r.cluster.writing.Lock()
	defer r.cluster.writing.Unlock()
	stored, err := r.cluster.get(ctx, e.id)
	return r.cluster.owns(stored) || r.cluster.released[e.id], err
}

// review shows what the node says, and completes e.planned.
func (r *documentResource) review(ctx context.Context, e *edit, isReplaced bool, diags *diag.Diagnostics) error {
	c := r.cluster
	c.writing.RLock()
	defer c.writing.RUnlock()
	stored, wanted, err := c.prepare(ctx, e)
	if err != nil {
		return err
	}
	if err := c.intents.keep(e, wanted); err != nil {
		return err
	}
	if e.isPriorRead && e.isSame() {
		e.planned = e.prior
		return nil
	}

	found, err := c.plan(ctx, e.id, wanted)
	if errors.Is(err, errUnknownReference) {
		diags.AddWarning(fmt.Sprintf("The apply will check the %s", e.id), err.Error())
		return nil
	} else if err != nil {
		return err
	}
	if !isReplaced && !c.mayWrite(e, stored, found) {
		return existsError(e.id)
	}
	found.report(diags)

	switch {
	case e.prior == nil:
		if stored != nil && !isReplaced && !c.released[e.id] {
			diags.AddWarning(fmt.Sprintf("The %s exists already", e.id), "It has the same source and document, so this resource takes it over. "+
				handoverAdvice())
		}
	case e.isRenamed():
		if stored != nil {
			diags.AddWarning(fmt.Sprintf("The resource of the %s takes over the %s", e.formerID, e.id),
				"The first is deleted, unless another resource takes it over in turn. "+handoverAdvice())
		}
	case e.needsNoWrite(stored, found):
		e.planned = e.prior // Terraform accepts the former text in place of an equivalent one
	case found.Action == "create":
		e.planned["id"] = types.StringUnknown()
	default:
		r.planURLs(e, wanted)
	}
	return nil
}

func (r *documentResource) planURLs(e *edit, wanted document) {
	for field, name := range r.urls() {
		e.planned[name] = e.prior[name]
		if !wanted.has(field) || string(wanted[field]) == "false" {
			e.planned[name] = types.StringNull()
		} else if e.prior[name].IsNull() {
			e.planned[name] = types.StringUnknown()
		}
	}
}

func (e *edit) needsNoWrite(stored document, found *entry) bool {
	isSettled := found.Action == "unchanged" && e.prior["edited_at"].IsNull()
	if e.isSame() {
		// Only a refresh may find drift. An update that changes no field just renews the source of the document.
		return isSettled || found.differs() || found.Action == "skip"
	}

	// A secret that leaves the configuration must leave the state too.
	before, _ := parseDocument(e.id.name, e.prior.text("document"))
	after, _ := parseDocument(e.id.name, e.planned.text("document"))
	if !e.secret.IsNull() || !e.keeps("value_wo_version") || (before.has("value") && !after.has("value")) {
		return false
	}
	// If somebody has made the same change since the refresh, the text in the state is not equivalent.
	return isSettled && !found.SecretsNotCompared && stored.version() == e.prior.text("version")
}
