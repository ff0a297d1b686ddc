// Package packaging has no code. Its tests check the Helm chart, the alert rules and the dashboard against
// running controllers. Those that need helm, kube-apiserver, etcd and prometheus have the build tag deploy.
package packaging
