/** The causes that lie in a node or on its host. */
import type { CauseDescription } from './description.ts';

export const nodeCauses = {
  faultInjected: { title: 'Fault injected', brief: () => 'injected fault' },
  hostRestarted: { title: 'Host restarted', brief: (nodes) => `host of ${nodes} restarted` },
  outOfMemory: { title: 'Out of memory', brief: (nodes) => `${nodes} out of memory` },
  accessDenied: { title: 'No permission for the data', brief: (nodes) => `${nodes} cannot access the data` },
  diskFailed: { title: 'Disk or file system failed', brief: (nodes) => `failed disk on ${nodes}` },
  outOfDescriptors: { title: 'Out of file descriptors', brief: (nodes) => `${nodes} out of file descriptors` },
  filesUnusable: {
    title: 'Key or configuration unusable',
    brief: (nodes) => `unusable key or configuration on ${nodes}`,
  },
  dataLost: { title: 'Data files lost or damaged', brief: (nodes) => `data of ${nodes} lost or damaged` },
  killed: { title: 'Killed', brief: (nodes) => `${nodes} killed` },
  failed: { title: 'Exited with an error', brief: (nodes) => `${nodes} exited with an error` },
  stopped: { title: 'Stopped on request', brief: (nodes) => `${nodes} stopped on request` },
  diskFull: { title: 'Disk full', brief: (nodes) => `full disk on ${nodes}` },
  memoryPressure: { title: 'Memory pressure', brief: (nodes) => `${nodes} short of memory` },
  paused: { title: 'Process paused', brief: (nodes) => `${nodes} frozen` },
  slowDisk: { title: 'Disk slow', brief: (nodes) => `slow disk on ${nodes}` },
  cpuStarved: { title: 'CPU starved or stolen', brief: (nodes) => `${nodes} starved of CPU` },
  snapshot: { title: 'Snapshot', brief: (nodes) => `snapshot on ${nodes}` },
  catchUp: { title: 'Catch-up', brief: (nodes) => `${nodes} catching up` },
  failover: { title: 'Failover by an operator', brief: () => 'failover by an operator' },
  majorityGone: { title: 'Majority gone', brief: () => 'majority of nodes gone' },
  unheard: { title: 'Silent for an unknown reason', brief: (nodes) => `${nodes} silent, reason unknown` },
  alarmRaised: { title: 'Another alarm', brief: (nodes) => `alarm on ${nodes}` },
  clockStepped: { title: 'Clock stepped', brief: (nodes) => `clock of ${nodes} stepped` },
} as const satisfies Record<string, CauseDescription>;
