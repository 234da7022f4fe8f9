/**
 * The version of etcd that Synod emulates. Clients compare it: etcd's Go client 3.7 can refuse anything below 3.6, Kubernetes
 * uses some calls only from 3.5.13 on, and kubeadm refuses an etcd below 3.5.24.
 */
export const ETCD_VERSION = '3.6.14';
/** etcd reports the versions of its cluster and its storage without the patch level. */
export const ETCD_MINOR_VERSION = '3.6.0';
