// The provider of Chronos for Terraform and OpenTofu. A resource passes its document to the node, and the node's plan
// says whether anything differs. So the provider knows no default or spelling of a field.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/providerserver"
)

func main() {
	options := providerserver.ServeOpts{Address: "terraform.local/local/chronos"}
	if err := providerserver.Serve(context.Background(), newProvider, options); err != nil {
		log.Fatal(err)
	}
}
