import type { HostView } from '../contract/model/model.ts';

/** A host's state as the console and the command line name it. */
export const reachabilityWords: Readonly<Record<HostView['reachability']['state'], string>> = {
  unknown: 'unknown',
  connecting: 'connecting',
  reachable: 'reachable',
  unreachable: 'unreachable',
  hostKeyUnknown: 'host key to confirm',
  hostKeyChanged: 'host key changed',
  authFailed: 'login refused',
};
