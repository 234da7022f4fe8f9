/** Recognises a Kubernetes API server, whose one identity stands for all users and controllers of its cluster. */
import { type Client, clientSelectorsOf } from './client-calls.ts';

/** Every API server watches these resources, below whatever `--etcd-prefix` it has. */
const WATCHED =
  /\/(apiregistration\.k8s\.io\/apiservices|clusterrolebindings|flowschemas|limitranges|prioritylevelconfigurations|resourcequotas|(mutating|validating)webhookconfigurations)\/$/;
const TAIL_BYTES = 64;
/** kubeadm names the certificate "kube-apiserver-etcd-client". */
const NAME = 'kube-apiserver';

/** Unlike a person who watches the same keys, an API server always asks for previous values. */
export function isKubeApiServerWatch({ key, prevKv }: { readonly key: Uint8Array; readonly prevKv: boolean }): boolean {
  return prevKv && WATCHED.test(String.fromCodePoint(...key.subarray(-TAIL_BYTES)));
}

export const hasKubeApiServerName = ({ certificate }: Client) => certificate?.startsWith(NAME) ?? false;

/** Whether a limit under this name would apply to one of these API servers. */
export function selectsKubeApiServer(selector: string, apiServers: readonly Client[]): boolean {
  return selector.startsWith(NAME) || apiServers.some((one) => clientSelectorsOf(one).includes(selector));
}

export const KUBE_API_PRIORITY_ADVICE =
  "Slow down the responsible user or controller with Kubernetes' API Priority and Fairness instead: give it a FlowSchema with a low priority level.";
