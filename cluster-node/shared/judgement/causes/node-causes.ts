/** The causes that lie in a node or on its host. */
import type { CauseDescription, CauseDetails, AdviceTargets, AdviceStep } from './description.ts';

const OF_UNIT = 'of its unit or slice, or the limit of its container';
const LOG_UNREADABLE = 'could not read back its log from its disk';
const FILES_LOST = 'had lost files from its data directory';

const readLog = ({ nodes }: AdviceTargets): AdviceStep => [
  `See the log of ${nodes} for the error and how to fix it.`,
  ['showLog'],
];

export const checkSilentHosts = ({ hosts }: Pick<AdviceTargets, 'hosts'>) =>
  `Check the power, network and SSH access of ${hosts}, then memory and CPU.`;

/** Begins the advice with starting the node if it is down. For causes that need not be fixed before the node can run. */
function afterStart(advise: (known: AdviceTargets & CauseDetails) => AdviceStep): typeof advise {
  return (known) => {
    const [text, remedies = []] = advise(known);
    return known.isDown ? [`Start ${known.nodes}. ${text}`, ['startNode', ...remedies]] : [text, remedies];
  };
}

export const nodeCauses = {
  faultInjected: {
    title: 'Fault injected',
    isAct: true,
    brief: () => 'injected fault',
    advice: ({ isOver }) =>
      isOver
        ? ['The fault has ended. No action is needed if the cluster is healthy.', ['showStatus']]
        : ['Heal the injected fault, or wait until it expires.', ['healFaults']],
  },
  hostRestarted: {
    title: 'Host restarted',
    isAct: true,
    brief: (nodes) => `${nodes.includes(' ') ? 'hosts' : 'host'} of ${nodes} restarted`,
    advice: afterStart(({ hosts }) => [
      `If nobody planned the restart, check the end of the previous boot's log on ${hosts} (journalctl -b -1 -e).`,
      ['checkHosts'],
    ]),
  },
  outOfMemory: {
    title: 'Out of memory',
    brief: (nodes) => `${nodes} out of memory`,
    exits: { outOfMemory: 'ran out of memory' },
    advice: ({ nodes, hosts }) => [
      `Check what is using memory on ${hosts}, and free or add memory. Raise any memory limit on ${nodes} (MemoryMax ${OF_UNIT}), or delete keys and compact the history.`,
      ['showHost'],
      'quota-reached',
    ],
  },
  accessDenied: {
    title: 'No permission for the data',
    brief: (nodes) => `${nodes} cannot access the data`,
    exits: { accessDenied: 'was denied access to its data' },
    advice: readLog,
  },
  diskFailed: {
    title: 'Disk or file system failed',
    brief: (nodes) => `failed disk on ${nodes}`,
    exits: {
      diskReadOnly: 'found its data on a read-only file system',
      diskFailed: 'exited after a disk error',
      diskStoodDown: 'shut down after repeated disk errors',
      entryDamaged: 'found that its disk had damaged the log',
    },
    alarms: { logDamaged: LOG_UNREADABLE, logUnreadable: LOG_UNREADABLE },
    advice: ({ nodes, hosts, isDown }) => [
      `Check the disk of ${nodes} in the kernel log of ${hosts} (dmesg), and repair the file system. ${isDown ? 'Start the node if the disk is healthy; otherwise' : 'If the disk cannot be trusted,'} replace the node.`,
      [isDown ? 'startNode' : 'showLog'],
      'disk-or-host-dead',
    ],
  },
  outOfDescriptors: {
    title: 'Out of file descriptors',
    brief: (nodes) => `${nodes} out of file descriptors`,
    exits: { outOfDescriptors: 'ran out of file descriptors' },
    alarms: { outOfDescriptors: 'ran out of file descriptors', descriptorsShort: 'was short of file descriptors' },
    advice: ({ nodes, hosts }) => [
      `Raise the open file limit for ${nodes} on ${hosts} (LimitNOFILE, fs.file-max), and check whether a client leaks connections.`,
      ['showLog', 'showClients'],
    ],
  },
  filesUnusable: {
    title: 'Key or configuration unusable',
    brief: (nodes) => `unusable key or configuration on ${nodes}`,
    exits: {
      keyUnreadable: 'could not read its key or certificate file',
      badConfig: 'could not use its configuration or certificates',
    },
    alarms: { certificatesUnusable: 'could not load its key or certificate file' },
    advice: ({ nodes }) => [`Apply the plan to rewrite the configuration and keys of ${nodes}.`, ['applyPlan']],
  },
  dataLost: {
    title: 'Data files lost or damaged',
    brief: (nodes) => `data of ${nodes} lost or damaged`,
    exits: { dataRefused: 'refused to start with missing, damaged or foreign data' },
    alarms: { filesLost: FILES_LOST, filesRewritten: FILES_LOST },
    advice: ({ nodes, hosts, isAlarm, isMajorityLost }) => {
      if (isAlarm)
        return [`Find the program on ${hosts} that changes the data directory, such as a clean-up job.`, ['showLog']];
      const check = `Check the end of the log of ${nodes} to see what is wrong with its data.`;
      const recover = 'Replacing a node requires a quorum: if too few nodes can be brought back, recover the cluster.';
      if (isMajorityLost) return [`${check} ${recover}`, ['showLog', 'recoverCluster']];
      const replace = `${check} If the data cannot be repaired, replace the node.`;
      return isMajorityLost === undefined
        ? [`${replace} ${recover}`, ['showLog'], 'disk-or-host-dead']
        : [`${replace} The new node can use the same host if the host is healthy.`, ['showLog', 'replaceNode']];
    },
  },
  killed: {
    title: 'Killed',
    isAct: true,
    brief: (nodes) => `${nodes} killed`,
    exits: { signal: 'was killed' },
    advice: afterStart(({ hosts, who }) => [
      who === undefined
        ? `If the kill was not intended, find out who sent the signal on ${hosts}. Check its system journal, cron jobs and timers.`
        : `If the kill was not planned, ask ${who} about it.`,
      ['showLog'],
    ]),
  },
  crashed: {
    title: 'Crashed',
    brief: (nodes) => `${nodes} crashed`,
    exits: { fatalSignal: 'crashed' },
    advice: afterStart(({ nodes, hosts }) => [
      `See the log of ${nodes} for the crash. If it happens again, check what has changed on ${hosts}, and save the log for a bug report.`,
      ['showLog'],
    ]),
  },
  failed: {
    title: 'Exited with an error',
    brief: (nodes) => `${nodes} exited with an error`,
    exits: {
      notStarted: 'could not be started',
      portUnavailable: 'could not listen on its port',
      timeout: 'took too long to start or to stop',
      dataLocked: 'found its data directory in use by another process',
      stateDiverged: 'exited because its state differed from the other nodes',
      snapshotStored: "restarted to load a peer's snapshot, which did not fit into memory beside its old state",
      invariantViolated: 'stopped because an internal safety check failed',
      superseded: 'shut down because the cluster had continued without it',
    },
    advice: afterStart(readLog),
  },
  stopped: {
    title: 'Stopped on request',
    isAct: true,
    brief: (nodes) => `${nodes} stopped on request`,
    advice: ({ nodes, isDown }) =>
      isDown
        ? [`Start ${nodes}.`, ['startNode']]
        : [`If the stop was not planned, read the log of ${nodes}.`, ['showLog']],
  },
  diskFull: {
    title: 'Disk full',
    brief: (nodes) => `full disk on ${nodes}`,
    exits: { diskFull: 'could not start because its disk was full' },
    alarms: { diskFull: 'had a full disk' },
    advice: ({ hosts, isDown }) => [
      `Free up some space on ${hosts}, or move the data to a larger disk. Do not delete anything in the data directory.`,
      isDown ? [] : ['showHost', 'moveNode'],
      'disk-full',
    ],
  },
  memoryPressure: {
    title: 'Memory pressure',
    brief: (nodes) => `${nodes} short of memory`,
    advice: ({ nodes, hosts, isHostShort }) => [
      isHostShort
        ? `Add memory to ${hosts}, or limit its other programs.`
        : `Raise any memory limit on ${nodes} (MemoryHigh and MemoryMax ${OF_UNIT}), or limit the other programs on ${hosts}.`,
      ['showHost'],
    ],
  },
  paused: {
    title: 'Process paused',
    brief: (nodes) => `${nodes} frozen`,
    exits: { watchdog: 'froze until the watchdog terminated it' },
    advice: ({ nodes, hosts, isDown, isBusy }) => {
      if (isDown) return [`Restart ${nodes}, unless a CPU or memory limit is the cause.`, ['restartNode']];
      return [
        isBusy
          ? `Check what ${nodes} was doing at that time, such as a compaction or a large request.`
          : `Find out what is suspending processes on ${hosts}: a signal, a CPU or memory limit, swapping, or a pause or migration of the machine.`,
        ['showLog'],
      ];
    },
  },
  slowDisk: {
    title: 'Disk slow',
    brief: (nodes) => `slow disk on ${nodes}`,
    symptomOf: ['diskFull'],
    advice: ({ hosts, hangs }) => {
      const check = `Check the disk of ${hosts}. If it is dead, replace the node. Otherwise find what blocks it, such as another program or an I/O limit.`;
      if (hangs) return [check, hangs === 'alone' ? ['showHost', 'replaceNode'] : ['showHost'], 'disk-or-host-dead'];
      return [
        `Find what slows the disk of ${hosts}, such as another program or an I/O limit, or move the data to a faster disk.`,
        ['showHost', 'moveNode'],
      ];
    },
    // Disks rarely fail together, so replacing their nodes would not help.
    sharedAdvice: ({ hosts }) => [
      `Check what the disks of ${hosts} have in common, such as a storage system, a hypervisor, an I/O limit or a scheduled job. Moving a node helps only if its new disk is faster.`,
      ['showHost'],
    ],
  },
  cpuStarved: {
    title: 'CPU starved or stolen',
    brief: (nodes) => `${nodes} starved of CPU`,
    symptomOf: ['memoryPressure'],
    advice: ({ nodes, hosts, isHostShort }) => [
      isHostShort
        ? `Assign dedicated CPUs to ${hosts}, or move it to another hypervisor.`
        : `Raise any CPU limit on ${nodes} (CPUQuota ${OF_UNIT}), or limit the other programs on ${hosts}.`,
      ['showHost'],
    ],
  },
  snapshot: {
    title: 'Snapshot',
    brief: (nodes) => `snapshot on ${nodes}`,
    advice: () => [
      'Snapshots are routine. If they delay commits, compact the history to make them smaller.',
      [],
      'quota-reached',
    ],
  },
  catchUp: {
    title: 'Catch-up',
    brief: (nodes) => `${nodes} catching up`,
    symptomOf: ['slowDisk', 'cpuStarved', 'paused', 'linkCut', 'linkLossy', 'linkSlow'],
    advice: ({ nodes }) => [`Wait until ${nodes} is in sync before you stop another node.`, ['showStatus']],
  },
  failover: {
    title: 'Failover by an operator',
    isAct: true,
    brief: () => 'failover by an operator',
    advice: () => ['A short pause is normal during a failover. Check that the cluster has a leader.', ['showStatus']],
  },
  majorityGone: {
    title: 'Majority gone',
    brief: () => 'majority of nodes gone',
    advice: () => ['Bring the missing nodes back online, or repair the network between them.', [], 'no-quorum'],
  },
  unheard: {
    title: 'Silent for an unknown reason',
    brief: (nodes) => `${nodes} silent, reason unknown`,
    advice: ({ nodes, hosts, isHostUnknown, isRemoved }) => {
      if (isRemoved) return [`${nodes} has since been removed. Check ${hosts} before you use it again.`, []];
      return isHostUnknown
        ? [`${checkSilentHosts({ hosts })} If the host is permanently lost, replace ${nodes}.`, [], 'disk-or-host-dead']
        : [`${hosts} responds. Read the log of ${nodes}, and check its data disk.`, ['showLog']];
    },
  },
  recoveryUnfinished: {
    title: 'Restore or recovery not finished',
    brief: () => 'restore or recovery not finished',
    alarms: {
      recoveryUnfinished: 'refused writes until the restore or recovery finished',
      formerQuorum: 'refused requests because former members had returned',
    },
    advice: () => [
      'See the status, which says how to finish or abandon the change if it was interrupted.',
      ['showStatus'],
      'majority-lost',
    ],
  },
  alarmRaised: {
    title: 'Another alarm',
    brief: (nodes) => `alarm on ${nodes}`,
    advice: ({ nodes }) => [`Follow the instructions in the alarm. See the log of ${nodes} for details.`, ['showLog']],
  },
  clockStepped: {
    title: 'Clock stepped',
    brief: (nodes) => `clock of ${nodes} stepped`,
    advice: ({ hosts }) => [`Keep the clock of ${hosts} synchronized with NTP.`, ['checkHosts']],
  },
} as const satisfies Record<string, CauseDescription>;
