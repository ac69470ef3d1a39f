"""The part of integration/alerts/test_message_parts.py that other tests use too."""



def messages(node, notifier):
    return node.get(f"/api/v1/notifiers/{notifier}/executions").json.get("executions", [])
