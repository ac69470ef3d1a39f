"""Reads the findings of a node."""


def of_kind(source, kind, **request):
    """The findings of one kind. `source` is a node, or what GET /attention or `status -o json` has returned."""
    attention = source if isinstance(source, dict) else source.get("/api/v1/attention", **request).json
    return [one for one in attention["findings"] if one["kind"] == kind]


def in_need(node):
    """The field `attention` of each job whose health needs attention, the most urgent first."""
    return [job["attention"] for job in node.get("/api/v1/jobs?state=attention&overview=true").json["jobs"] if job["attention"]]
