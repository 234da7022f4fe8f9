/**
 * The version of etcd that Synod emulates. Clients compare it: Kubernetes uses some calls only from 3.5.13 on, and
 * kubeadm refuses an etcd below 3.5.24.
 */
export const ETCD_VERSION = '3.5.25';
