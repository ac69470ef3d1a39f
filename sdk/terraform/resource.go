package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// takeoverWait serves a saved plan that has come without its handovers. It lets the other resources of a count take over
// a name before its document is deleted. A resource that comes later creates the document again.
const takeoverWait = 2 * time.Second

// documentResource is chronos_job, chronos_calendar and so on.
type documentResource struct {
	kind    string
	cluster *cluster // nil while the settings of the provider are unknown
}

var (
	_ resource.ResourceWithConfigure   = (*documentResource)(nil)
	_ resource.ResourceWithModifyPlan  = (*documentResource)(nil)
	_ resource.ResourceWithImportState = (*documentResource)(nil)
)

// attributes of a resource, which are all strings. A missing one is null.
type attributes map[string]types.String

func (r *documentResource) Metadata(_ context.Context, req resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = req.ProviderTypeName + "_" + r.kind
}

func (r *documentResource) Configure(_ context.Context, req resource.ConfigureRequest, _ *resource.ConfigureResponse) {
	r.cluster, _ = req.ProviderData.(*cluster)
}

// hidesJobs keeps the documents of jobs out of Terraform's log. After drift, Terraform logs a warning with the former
// document and its sensitive parts, unless the schema hides all of it. A plan is more useful with the documents, so they
// are hidden only while warnings are logged. Terraform reads the schema before the settings of the provider.
func hidesJobs() bool {
	if os.Getenv("TF_CHRONOS_SHOW_JOBS") == "1" {
		return false
	}
	return logsWarnings("TF_LOG") || logsWarnings("TF_LOG_CORE")
}

// logsWarnings is also true for an unknown level, which Terraform reads as TRACE.
func logsWarnings(variable string) bool {
	return !slices.Contains([]string{"", "OFF", "ERROR"}, strings.ToUpper(os.Getenv(variable)))
}

func (r *documentResource) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	isSensitive := r.kind == "variable" || r.kind == "notifier" || (r.kind == "job" && hidesJobs())
	resp.Schema.Attributes = map[string]schema.Attribute{
		"name": schema.StringAttribute{Required: true, Description: "A job keeps its history under a new name; other kinds are replaced."},
		"document": schema.StringAttribute{Required: true, Sensitive: isSensitive,
			Description: "jsonencode of the fields, as in the files of chronosctl job apply."},
		"id":        schema.StringAttribute{Computed: true, Description: "The id of a job, or else the name."},
		"version":   schema.StringAttribute{Computed: true, Description: "The version on the node."},
		"edited_at": schema.StringAttribute{Computed: true, Description: "The time of an edit by hand, until the next apply."},
	}
	if r.kind == "variable" {
		resp.Schema.Attributes["value_wo"] = schema.StringAttribute{Optional: true, Sensitive: true, WriteOnly: true,
			Description: "A secret value, which is not stored in the plan or the state."}
		resp.Schema.Attributes["value_wo_version"] = schema.StringAttribute{Optional: true, Description: "Change it to send value_wo again."}
	}
	for field, name := range r.urls() {
		resp.Schema.Attributes[name] = schema.StringAttribute{Computed: true, Sensitive: true, Description: "Of a job with " + field + "."}
	}
}

func (r *documentResource) urls() map[string]string {
	if r.kind != "job" {
		return nil
	}
	return secretURLs
}

// attributesOf returns nil for a resource that does not exist.
func attributesOf(ctx context.Context, get func(context.Context, any) diag.Diagnostics, diags *diag.Diagnostics) attributes {
	var object types.Object
	if diags.Append(get(ctx, &object)...); object.IsNull() {
		return nil
	}
	values := attributes{}
	for name, value := range object.Attributes() {
		values[name] = value.(types.String)
	}
	return values
}

func (a attributes) store(ctx context.Context, set func(context.Context, path.Path, any) diag.Diagnostics, diags *diag.Diagnostics) {
	for name, value := range a {
		diags.Append(set(ctx, path.Root(name), value)...)
	}
}

func (a attributes) text(name string) string { return a[name].ValueString() }

func reportError(verb string, id key, err error, diags *diag.Diagnostics) {
	if err != nil {
		diags.AddError(fmt.Sprintf("Cannot %s the %s", verb, id), err.Error())
	}
}

// write returns true if the document is stored.
func (r *documentResource) write(ctx context.Context, e *edit, state *tfsdk.State, diags *diag.Diagnostics) bool {
	found, hasMoved, err := r.cluster.store(ctx, e, diags)
	if err != nil {
		reportError("store", e.id, err, diags)
		return false
	}

	computed := attributes{"id": types.StringValue(cmp.Or(found.ID, e.id.name))}
	stored, err := r.cluster.get(ctx, key{r.kind, computed.text("id")})
	if err != nil { // An error would taint the resource, and its replacement would lose the history.
		diags.AddWarning(fmt.Sprintf("The %s is stored, but cannot be read", e.id), err.Error())
	} else if stored != nil {
		r.describe(stored, computed)
	}
	for name, value := range e.planned {
		if value.IsUnknown() {
			e.planned[name] = computed[name]
		}
	}
	e.planned.store(ctx, state.SetAttribute, diags)

	if hasMoved {
		if !r.cluster.intents.handovers.has(e.formerID) {
			time.Sleep(takeoverWait)
		}
		reportError("delete", e.formerID, r.cluster.release(ctx, r.kind, e.prior, diags), diags)
	}
	return true
}

func (r *documentResource) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	diags := &resp.Diagnostics
	r.write(ctx, r.newEdit(ctx, req.Config, attributesOf(ctx, req.Plan.Get, diags), nil, diags), &resp.State, diags)
}

func (r *documentResource) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	diags := &resp.Diagnostics
	e := r.newEdit(ctx, req.Config, attributesOf(ctx, req.Plan.Get, diags), attributesOf(ctx, req.State.Get, diags), diags)
	e.isPriorRead = isRead(ctx, req.Private, diags)
	if r.write(ctx, e, &resp.State, diags) && !e.keeps("document") {
		diags.Append(resp.Private.SetKey(ctx, isReadKey, nil)...)
	}
}

func (r *documentResource) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	diags := &resp.Diagnostics
	values := attributesOf(ctx, req.State.Get, diags)
	err := errors.New("the settings of the provider are unknown")
	if r.cluster != nil {
		err = r.cluster.release(ctx, r.kind, values, diags)
	}
	reportError("delete", key{r.kind, values.text("name")}, err, diags)
}

func (r *documentResource) ImportState(ctx context.Context, req resource.ImportStateRequest, resp *resource.ImportStateResponse) {
	resource.ImportStatePassthroughID(ctx, path.Root("id"), req, resp)
}
