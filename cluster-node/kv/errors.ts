/**
 * Failures of the key-value API with etcd's exact texts and gRPC codes: clients match on both
 * (etcd, api/v3rpc/rpctypes/error.go). They are values: an error of a command is part of its result, the same on every node.
 */
export interface EtcdError {
  /** gRPC status code. */
  readonly code: number;
  readonly message: string;
  /** The request could not be read. */
  readonly isMalformed?: true;
}

export const grpcCode = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;

/** The error as Go prints a gRPC status. etcd's clients compare the reason of a cancelled watch with this text. */
export function formatGrpcStatus({ code, message }: EtcdError): string {
  const [name = ''] = Object.entries(grpcCode).find(([, one]) => one === code) ?? [];
  return `rpc error: code = ${name.charAt(0).toUpperCase()}${name.slice(1)} desc = ${message}`;
}

function failure(code: number, text: string): EtcdError {
  return Object.freeze({ code, message: `etcdserver: ${text}` });
}

export const etcdErrors = {
  emptyKey: failure(grpcCode.invalidArgument, 'key is not provided'),
  keyNotFound: failure(grpcCode.invalidArgument, 'key not found'),
  valueProvided: failure(grpcCode.invalidArgument, 'value is provided'),
  leaseProvided: failure(grpcCode.invalidArgument, 'lease is provided'),
  leaseNotFound: failure(grpcCode.notFound, 'requested lease not found'),
  leaseExists: failure(grpcCode.failedPrecondition, 'lease already exists'),
  leaseTtlTooLarge: failure(grpcCode.outOfRange, 'too large lease TTL'),
  tooManyOps: failure(grpcCode.invalidArgument, 'too many operations in txn request'),
  /** This and the next limit are Synod's own. etcd's texts would suggest settings that do not raise them. */
  txnTooDeep: failure(grpcCode.invalidArgument, 'transactions can be nested at most 128 levels deep'),
  writeReadsTooMuch: failure(grpcCode.invalidArgument, 'a request that writes can read at most 64 MiB'),
  duplicateKey: failure(grpcCode.invalidArgument, 'duplicate key given in txn request'),
  invalidSortOption: failure(grpcCode.invalidArgument, 'invalid sort option'),
  compacted: failure(grpcCode.outOfRange, 'mvcc: required revision has been compacted'),
  futureRevision: failure(grpcCode.outOfRange, 'mvcc: required revision is a future revision'),
  requestTooLarge: failure(grpcCode.invalidArgument, 'request is too large'),
  noSpace: failure(grpcCode.resourceExhausted, 'mvcc: database space exceeded'),
  corrupt: failure(grpcCode.dataLoss, 'corrupt cluster'),
  /** Specific to Synod. Only a console gets this far. */
  standby: failure(grpcCode.failedPrecondition, 'a standby accepts no changes until it is promoted'),
  frozen: failure(grpcCode.failedPrecondition, 'a standby has frozen this cluster, and serves its clients'),
  uncommitted: failure(grpcCode.failedPrecondition, 'writes are refused until the restore or recovery finishes'),
  notThawed: failure(
    grpcCode.failedPrecondition,
    'this alarm is the freeze of a standby, which only that standby or a console of Synod can change',
  ),
  tooManyRequests: failure(grpcCode.resourceExhausted, 'too many requests'),
  authNotEnabled: failure(grpcCode.failedPrecondition, 'authentication is not enabled'),
  notLeader: failure(grpcCode.failedPrecondition, 'not leader'),
  badTransferee: failure(grpcCode.failedPrecondition, 'bad leader transferee'),
  transferTimeout: failure(grpcCode.unavailable, 'request timed out, leader transfer took too long'),
  noLeader: failure(grpcCode.unavailable, 'no leader'),
  timeout: failure(grpcCode.unavailable, 'request timed out'),
  timeoutLeaderLost: failure(grpcCode.unavailable, 'request timed out, possibly due to previous leader failure'),
  timeoutConnectionLost: failure(grpcCode.unavailable, 'request timed out, possibly due to connection lost'),
  /** Specific to Synod. etcd's clients treat "too many requests" as fatal, but retry this error on another node. */
  noRoom: failure(grpcCode.unavailable, 'this client has no buffer space left for requests and responses'),
  stopped: failure(grpcCode.unavailable, 'server stopped'),
} as const;

export const authErrors = {
  /** Specific to Synod. */
  certificatesOptional: failure(
    grpcCode.failedPrecondition,
    'authentication cannot be disabled while client certificates are optional',
  ),
  noRootUser: failure(grpcCode.failedPrecondition, 'root user does not exist'),
  noRootRole: failure(grpcCode.failedPrecondition, 'root user does not have root role'),
  userExists: failure(grpcCode.failedPrecondition, 'user name already exists'),
  userEmpty: failure(grpcCode.invalidArgument, 'user name is empty'),
  userNotFound: failure(grpcCode.failedPrecondition, 'user name not found'),
  roleExists: failure(grpcCode.failedPrecondition, 'role name already exists'),
  roleEmpty: failure(grpcCode.invalidArgument, 'role name is empty'),
  roleNotFound: failure(grpcCode.failedPrecondition, 'role name not found'),
  roleNotGranted: failure(grpcCode.failedPrecondition, 'role is not granted to the user'),
  permissionNotGiven: failure(grpcCode.invalidArgument, 'permission not given'),
  permissionNotGranted: failure(grpcCode.failedPrecondition, 'permission is not granted to the role'),
  permissionDenied: failure(grpcCode.permissionDenied, 'permission denied'),
  failed: failure(grpcCode.invalidArgument, 'authentication failed, invalid user ID or password'),
  invalidToken: failure(grpcCode.unauthenticated, 'invalid auth token'),
  invalidManagement: failure(grpcCode.invalidArgument, 'invalid auth management'),
  noPasswordUser: {
    code: grpcCode.unknown,
    message: 'auth: authentication failed, password was given for no password user',
  },
  passwordTooLong: { code: grpcCode.unknown, message: 'bcrypt: password length exceeds 72 bytes' },
  // etcd does not have the following limits.
  notAHash: failure(grpcCode.invalidArgument, 'hashedPassword is not a bcrypt hash of cost 4 to 15 in base64'),
  nameTooLong: failure(grpcCode.invalidArgument, 'user name is longer than 1024 bytes'),
  full: failure(grpcCode.resourceExhausted, 'users and roles take more than 8 MiB; delete some first'),
} as const;

export const memberErrors = {
  notFound: failure(grpcCode.notFound, 'member not found'),
  badUrls: failure(grpcCode.invalidArgument, 'given member URLs are invalid'),
  urlExists: failure(grpcCode.failedPrecondition, 'Peer URLs already exists'),
  notLearner: failure(grpcCode.failedPrecondition, 'can only promote a learner member'),
  learnerNotReady: failure(
    grpcCode.failedPrecondition,
    'can only promote a learner member which is in sync with leader',
  ),
} as const;

export const downgradeErrors = {
  wrongFormat: failure(grpcCode.invalidArgument, 'wrong downgrade target version format'),
  invalidTarget: failure(grpcCode.invalidArgument, 'invalid downgrade target version'),
  noneRunning: failure(grpcCode.failedPrecondition, 'no inflight downgrade job'),
} as const;
