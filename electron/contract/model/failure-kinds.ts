/** Every kind of failure. Code decides by the kind, and scripts read it in `--json`, so a released name stays. */
import type { CallError } from '../../../cluster-node/shared/contract/calls/admin.ts';

/** Grouped by area. A new kind is added to the line of its area. */
interface KindsByArea {
  ssh: SshErrorKind;
  agent: AgentErrorKind;
  clientApi: 'notSent' | 'unavailable';
  general: 'internal' | 'badInput' | 'busy' | 'stale' | 'unknown' | 'notAsWanted' | 'notAgreed' | 'notConfirmed';
  consent: 'consentOutdated';
  people: 'notSignedIn' | 'roleNeeded';
  release: 'downgradeNotAccepted' | 'consoleTooOld' | 'upgradeNeeded';
  shell: 'usage' | 'interrupted' | 'unknownOutcome' | 'consoleEnded' | 'engine' | 'engineSilent';
  engine: 'engineOfOtherVersion' | 'stateFolderInUse' | 'stateFolderUnusable';
  store: 'storeCorrupt' | 'storeTooNew' | 'noPrometheus' | 'prometheusFailed';
  file: 'fileExists' | 'fileNotWritten' | 'cannotWrite' | 'folderNotRead' | 'badClusterFile';
  backup: 'backupFailed' | 'badBackup' | 'noSeed' | 'nothingSetAside' | 'badBundle' | 'bundleNotSaved';
  scheduledBackup: 'identityNeeded' | 's3LoginNeeded';
  moment: 'noStore' | 'noSuchMoment' | 'badPiece' | 'notReplayed';
  recovery: 'notSalvaged' | 'lossNotAccepted';
  lab: 'noLab' | 'labCopied' | 'labUnreadable';
  host: 'duplicateHost' | 'hostInUse' | 'otherMachine' | 'noOfferedKey' | 'hostKeyMismatch';
  maintenance: 'degraded' | 'notBack' | 'notBooted' | 'ownComputer';
  inventory: 'badInventory' | 'notOverSsh';
  probe: 'badFacts' | 'badObservation' | 'wrongArchitecture' | 'noRuntime' | 'noServiceManager';
  fitness: 'noRights' | 'noFolder' | 'noSpace' | 'noexec' | 'readOnly' | 'portInUse' | 'diskHangs';
  login: 'wrongAddress' | 'endsAtLogout';
  foreign: 'foreignData' | 'foreignFiles' | 'foreignUser' | 'residue' | 'hostsLeft';
  plan: 'noPlan' | 'planRefused' | 'stalePlan' | 'pendingChanges' | 'incomplete' | 'stepFailed';
  order: 'unfinishedChange' | 'consentOutdated';
  start: 'agentNotReady' | 'nodeNotRunning' | 'notServing' | 'notLevel' | 'notAllRestarted';
  quorum: 'noQuorum' | 'wouldLoseQuorum' | 'noLeader' | 'notLeader' | 'noHeir' | 'transferFailed';
  members: 'reconfigureRefused' | 'changedMeanwhile' | 'stoppedMidway' | 'wasRemoved';
  leaving: 'nodeRuns' | 'hostAnswers' | 'notCleaned';
  lock: 'lockedByOther' | 'lockLost' | 'noFlock' | 'noMajority';
  record: 'noRecord' | 'behind' | 'notRecorded' | 'recordChanged' | 'recordFailed' | 'recordNotOurs' | 'twoClusters';
  adoption: 'whichCluster' | 'nameTaken' | 'rotationUnderWay' | 'badKeyFile' | 'wrongPassphrase';
  authority: 'noAuthority' | 'noAuthorityKey' | 'wrongAuthority' | 'otherAuthority' | 'authoritiesDiffer';
  certificates: 'wrongClock' | 'badCa' | 'caCannotSign';
  key: 'noAnswer' | 'changeUnknown' | 'changedSince' | 'noSuchRevision' | 'badKeysFile';
  fault: 'notInjected' | 'stillHeld' | 'cutByFault';
  drill: 'drillInvalid' | 'drillExists' | 'drillEnded' | 'notSimulated' | 'membersNotChanged' | 'commandsNotAllowed';
  verdict: 'drillFailed' | 'drillAborted' | 'drillNotInjected';
  incident: 'notImitated';
}
export type FailureKind = KindsByArea[keyof KindsByArea];

/**
 * `silent`: the channel is open, but no data arrives. The host may be frozen, or the network cut. `notStarted`: the
 * host said why it cannot run the agent, for example because its programs are missing.
 */
export type AgentErrorKind =
  CallError['kind'] | 'notConnected' | 'connectionLost' | 'notStarted' | 'silent' | 'badAnswer' | 'wrongVersion';

export type SshErrorKind =
  /** No route, unknown name, or no network. Nothing was executed. */
  | 'unreachable'
  /** The connection was refused. Nothing was executed. */
  | 'refused'
  /** The time was up before the command could be sent. Nothing was executed. */
  | 'timeout'
  | 'authFailed'
  /** The only key file cannot be read. The host was not contacted. */
  | 'keyFileUnreadable'
  /** The only key is encrypted, and the passphrase is missing or wrong. */
  | 'passphraseNeeded'
  | 'hostKeyUnknown'
  | 'hostKeyChanged'
  | 'hostKeyRevoked'
  /** The SSH configuration is invalid. The host was not contacted. */
  | 'badConfiguration'
  /** The host needs the system's ssh, which is missing or not usable. */
  | 'noSshClient'
  /** The connection ended before the command could be sent. Nothing was executed. */
  | 'connectionLost'
  /** The command ended with an unexpected exit code, or was killed by a signal. */
  | 'commandFailed'
  /** The command was sent, but its end was not seen. Check its effect before deciding. `cause` has the reason. */
  | 'outcomeUnknown'
  /** A script that only reads did not run to its end, or some of its output is missing. */
  | 'scriptCutOff'
  | 'outputTooLarge'
  /** The caller's signal was aborted. If the command had been sent, it may have been executed. */
  | 'aborted'
  | 'diskFull'
  /** The uploaded file had the wrong digest twice in a row. */
  | 'uploadCorrupted'
  | 'localFile'
  /** The login may not become root. Nothing was executed. */
  | 'sudoRefused'
  /** sudo needs a password, which is missing or wrong. Nothing was executed. */
  | 'sudoPasswordNeeded'
  /** The answer is not SSH, or there is no common algorithm. */
  | 'protocol';
