package main

import (
	"cmp"
	"context"
	"os"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

type chronosProvider struct{}

type settings struct {
	Server   types.String `tfsdk:"server"`
	Token    types.String `tfsdk:"token"`
	CAFile   types.String `tfsdk:"ca_file"`
	CertFile types.String `tfsdk:"cert_file"`
	Source   types.String `tfsdk:"source_name"`
}

func newProvider() provider.Provider { return chronosProvider{} }

func (chronosProvider) Metadata(_ context.Context, _ provider.MetadataRequest, resp *provider.MetadataResponse) {
	resp.TypeName = "chronos"
}

func (chronosProvider) Schema(_ context.Context, _ provider.SchemaRequest, resp *provider.SchemaResponse) {
	optional := func(description string) schema.Attribute {
		return schema.StringAttribute{Optional: true, Description: description}
	}
	resp.Schema.Attributes = map[string]schema.Attribute{
		"server":      optional("URLs of nodes, with commas. Default: $CHRONOSCTL_SERVER, then " + defaultServer + "."),
		"token":       schema.StringAttribute{Optional: true, Sensitive: true, Description: "Default: $CHRONOS_TOKEN."},
		"ca_file":     optional("CA certificate, PEM. Default: $CHRONOSCTL_CA_FILE, then those of the system."),
		"cert_file":   optional("Client certificate and key, PEM. Default: $CHRONOSCTL_CERT_FILE."),
		"source_name": optional("The source that the cluster shows as managed_by. Default: terraform."),
	}
}

func (chronosProvider) Configure(ctx context.Context, req provider.ConfigureRequest, resp *provider.ConfigureResponse) {
	if !req.Config.Raw.IsFullyKnown() {
		return // until the apply; a default could name another cluster
	}
	var given settings
	if resp.Diagnostics.Append(req.Config.Get(ctx, &given)...); resp.Diagnostics.HasError() {
		return
	}
	servers := cmp.Or(given.Server.ValueString(), os.Getenv("CHRONOSCTL_SERVER"), defaultServer)
	api, err := newClient(servers,
		cmp.Or(given.Token.ValueString(), os.Getenv("CHRONOS_TOKEN")),
		cmp.Or(given.CAFile.ValueString(), os.Getenv("CHRONOSCTL_CA_FILE")),
		cmp.Or(given.CertFile.ValueString(), os.Getenv("CHRONOSCTL_CERT_FILE")))
	if err != nil {
		resp.Diagnostics.AddError("Wrong settings for Chronos", err.Error())
		return
	}
	resp.ResourceData = newCluster(api, servers, cmp.Or(given.Source.ValueString(), "terraform"))
}

func (chronosProvider) Resources(context.Context) []func() resource.Resource {
	var resources []func() resource.Resource
	for _, kind := range []string{"job", "calendar", "lock", "variable", "notifier", "team"} {
		resources = append(resources, func() resource.Resource { return &documentResource{kind: kind} })
	}
	return resources
}

func (chronosProvider) DataSources(context.Context) []func() datasource.DataSource { return nil }
