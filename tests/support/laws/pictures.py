"""Law 5, and the means to see that something changes nothing: all that a user sees of the jobs, as one value."""
import json
import re


def picture(world):
    """Maps a description to a value."""
    seen = {"the pauses": [(pause["id"], pause["state"], pause.get("jobs")) for pause in world.get("/pauses")["pauses"]]}
    for key, job in world.jobs.items():
        seen.update({f"{member} of {key}": value for member, value in world.get(f"/jobs/{job.id}").items()})
        seen[f"the runs of {key}"] = [(run["id"], run["status"]) for run in world.runs_of(job.id)]
    return seen


def differences(before, after):
    return [f"{name} was {before.get(name)} and is {after.get(name)}" for name in sorted(before.keys() | after.keys()) if before.get(name) != after.get(name)]


def without_names(seen):
    """Each name becomes the key of its job."""
    return {name: re.sub(r"\b([a-z])-\d+\b", r"\1", json.dumps(value)) for name, value in seen.items()}


def check_rename(world):
    """Law 5: a rename changes nothing but the name, and is drift for a source. The other laws judge what follows later, such as alerts."""
    if renamed := world.memory.pop("rename", None):
        key, before, after = renamed
        source = after.get(f"managed_by of {key}")
        if source and source["edited_at"] is None:
            yield f"the rename of {key} outside of its source is no drift"
        for seen in (before, after):
            for member in ("version", "updated_at"):
                del seen[f"{member} of {key}"]
            if seen.get(f"managed_by of {key}"):
                seen[f"managed_by of {key}"].update(edited_at=None, edited_by=None)
        yield from (f"after the rename of {key}, {text}" for text in differences(without_names(before), without_names(after)))
