package main

// Terraform deletes a resource before it updates those that referred to it, but a node refuses to delete a document that
// is in use. So the provider postpones such a deletion until the same apply has changed the users. The plan fails if the
// configuration keeps a user.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"
)

// intents are what Terraform has planned so far. It plans resources in any order, so the later one finds a conflict.
type intents struct {
	lock    sync.Mutex
	kept    map[key]key // the former name of the resource that has a name
	users   map[key]key // a document that refers to this one
	removed map[key]bool
	left    map[key]bool // a resource that has the name is removed or renamed

	handovers handovers
}

func (i *intents) isHandedOver(id key) bool {
	_, isKept := i.kept[id]
	return isKept && i.left[id]
}

func (i *intents) recordHandover(id key) error {
	if !i.isHandedOver(id) {
		return nil
	}
	return i.handovers.add(id)
}

// dropStaleHandover forgets an earlier plan. Call it only from steps that an apply does not repeat.
func (i *intents) dropStaleHandover(id key) error {
	i.lock.Lock()
	defer i.lock.Unlock()
	if i.isHandedOver(id) {
		return nil
	}
	return i.handovers.remove(id)
}

func (i *intents) leave(id key) error {
	i.lock.Lock()
	defer i.lock.Unlock()
	i.left[id] = true
	return i.recordHandover(id)
}

func (i *intents) check(id key) error {
	_, isKept := i.kept[id]
	if user, isUsed := i.users[id]; isUsed && i.removed[id] && !isKept {
		return fmt.Errorf("the %s still names the %s, which this plan deletes; remove the reference, or write it as chronos_%s.NAME.name", user, id, id.kind)
	}
	return nil
}

func (i *intents) keep(e *edit, wanted document) error {
	i.lock.Lock()
	defer i.lock.Unlock()
	other, isKept := i.kept[e.id]
	if other.name != "" && e.prior != nil && other != e.formerID {
		return errors.New("two resources have this name")
	}
	if !isKept || e.prior != nil {
		i.kept[e.id] = e.formerID
	}

	for _, used := range wanted.references() {
		i.users[used] = e.id
		if err := i.check(used); err != nil {
			return err
		}
	}
	return i.recordHandover(e.id)
}

// isForeign warns if another source has taken the document over.
func (c *cluster) isForeign(id key, stored document, diags *diag.Diagnostics) bool {
	source := stored.managed("source")
	if source == "" || source == c.source {
		return false
	}
	diags.AddWarning(fmt.Sprintf("The %s is not deleted", id), fmt.Sprintf("The source %q manages it, so it only leaves the state. If the cluster lists the takeover as a problem, dismiss it.", source))
	return true
}

func (c *cluster) planRemoval(ctx context.Context, id key, diags *diag.Diagnostics) error {
	stored, err := c.get(ctx, id)
	if stored == nil || c.isForeign(id, stored, diags) {
		return err
	}
	if err := c.intents.dropStaleHandover(id); err != nil {
		return err
	}
	if err := c.intents.leave(id); err != nil {
		return err
	}

	c.intents.lock.Lock()
	defer c.intents.lock.Unlock()
	c.intents.removed[id] = true
	return c.intents.check(id)
}

// ownsUsers is true if the document has users, and this source manages all of them.
func (c *cluster) ownsUsers(ctx context.Context, id key) (bool, error) {
	hasUsers := false
	for _, kind := range []string{"job", "notifier"} {
		query := url.Values{"consistent": {"true"}}
		for {
			var page struct {
				Jobs, Notifiers []document
				NextCursor      string `json:"next_cursor"`
			}
			if err := c.call(ctx, http.MethodGet, kind+"s?"+query.Encode(), nil, &page); err != nil {
				return false, err
			}
			for _, user := range append(page.Jobs, page.Notifiers...) {
				if !user.refersTo(id) {
					continue
				}
				stored, err := c.get(ctx, key{kind, user.text("name")}) // a list lacks managed_by
				if !c.owns(stored) {
					return false, err
				}
				hasUsers = true
			}
			if page.NextCursor == "" {
				break
			}
			query.Set("cursor", page.NextCursor)
		}
	}
	return hasUsers, nil
}

func (c *cluster) deleteNow(ctx context.Context, id key) error {
	err := c.call(ctx, http.MethodDelete, id.route(), nil, nil)
	if err != nil && !hasStatus(err, http.StatusNotFound) {
		return err
	}

	// The node shows the deletion as drift until the source deploys again. If this request fails, the next write does that.
	body, _ := json.Marshal(map[string]any{"source": c.source, "jobs": []document{}})
	_ = c.call(ctx, http.MethodPost, "plans:apply", body, nil)
	return nil
}

// release deletes the document of a resource, unless another resource or source has it now.
func (c *cluster) release(ctx context.Context, kind string, values attributes, diags *diag.Diagnostics) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	id, stable := key{kind, values.text("name")}, key{kind, values.text("id")}
	if c.claimed[id] {
		return c.intents.handovers.remove(id)
	}
	if c.intents.handovers.has(id) {
		diags.AddWarning("A document stays for another resource", fmt.Sprintf("The latest plan in this directory gives the %s to another resource. "+
			"If no resource has it after this apply, run: chronosctl %s delete %s", id, kind, id.name))
		return c.intents.handovers.remove(id)
	}

	stored, err := c.get(ctx, stable)
	if stored == nil || c.isForeign(id, stored, diags) {
		return err
	}

	err = c.deleteNow(ctx, stable)
	if hasStatus(err, http.StatusConflict) {
		if mayWait, listErr := c.ownsUsers(ctx, id); !mayWait {
			return errors.Join(err, listErr)
		}
		c.postponed[id] = stable
		diags.AddWarning(fmt.Sprintf("The deletion of the %s waits for its users", id), fmt.Sprintf(
			"This apply deletes it once nothing names it, and a replacement updates it in place. "+
				"If the apply does not get that far, run: chronosctl %s delete %s", kind, id.name))
	} else if err != nil {
		return err
	}
	c.released[id] = true
	c.deletePostponed(ctx, diags)
	return nil
}

// deletePostponed goes on while it makes progress, because one deletion can allow the next. The caller holds c.writing.
func (c *cluster) deletePostponed(ctx context.Context, diags *diag.Diagnostics) {
	for before := 0; before != len(c.postponed); {
		before = len(c.postponed)
		for id, stable := range c.postponed {
			err := c.deleteNow(ctx, stable)
			if err == nil {
				delete(c.postponed, id)
			} else if !hasStatus(err, http.StatusConflict) {
				diags.AddWarning(fmt.Sprintf("Cannot delete the %s", id), err.Error())
			}
		}
	}
}
