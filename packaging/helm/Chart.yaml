apiVersion: v2
name: chronos
description: A distributed cron. It runs jobs as Kubernetes Jobs, webhooks or commands.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.25.0-0"
keywords: [cron, scheduler, jobs]
