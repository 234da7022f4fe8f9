/** The version of etcd that Synod emulates. Clients compare it: Kubernetes uses some calls only from 3.5.13 on. */
export const ETCD_VERSION = '3.5.21';
