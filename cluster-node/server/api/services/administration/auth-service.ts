/**
 * etcdserverpb.Auth: users, roles and logins. The node that receives a password hashes it, so no password reaches the
 * log.
 */
import type { AuthChange } from '../../../../kv/admin/admin-change.ts';
import type { AuthStore } from '../../../../kv/admin/auth-store.ts';
import { etcdPermission, storedPermissionOf } from '../../../../kv/admin/etcd-auth.ts';
import { rootOnly, keyRangeAsText } from '../../../../kv/admin/rights.ts';
import { authErrors, etcdErrors } from '../../../../kv/errors.ts';
import { CONSOLE_USER } from '../../../../shared/contract/clients/console-user.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { ApiCaller } from '../../identity/caller.ts';
import type { GrpcCall, UnaryMethod } from '../../identity/identified-call.ts';
import type { AuthTokens } from '../../identity/tokens.ts';
import { rethrowAsGrpcError, throwEtcdError } from '../../transport/grpc/errors.ts';
import { EtcdResponseHeaders } from '../basics/etcd-ids.ts';
import { type Decoder, unaryMethod, methodsOf } from '../basics/unary-method.ts';
import { FailedLogins } from './failed-logins.ts';
import { proposeAdminChange } from './propose-admin-change.ts';
import { describeAuthChange, prepareChangeRecord } from './record-change.ts';
import { LoginQueue } from '../../limits/login-queue.ts';
import type { ClientServerLimits } from '../../limits/server-limits.ts';

/** bcrypt ignores any further bytes. */
const MAX_PASSWORD_BYTES = 72;
/** No name and password are this long. A few such logins could wait in all the memory that other logins need. */
const MAX_QUEUED_LOGIN_BYTES = 4096;
/** Up to cost 15. Each step doubles the time for which one login holds up the others. */
const BCRYPT_HASH = /^\$2[aby]\$(0[4-9]|1[0-5])\$[./A-Za-z0-9]{53}$/;

type CertificatePolicy = Pick<ClientServerLimits, 'isCertificateOptional'>;

export function authMethods(
  backend: ClientApiBackend,
  tokens: AuthTokens,
  limits: CertificatePolicy = {},
): [string, UnaryMethod][] {
  return methodsOf('etcdserverpb.Auth', {
    Authenticate: login(backend, tokens),
    ...changes(backend, limits),
    ...queries(backend),
  });
}

function login(backend: ClientApiBackend, tokens: AuthTokens): UnaryMethod {
  const headers = new EtcdResponseHeaders(backend);
  const codecs = { request: pb.AuthenticateRequest, response: pb.AuthenticateResponse };
  const queue = new LoginQueue(() => performance.now());
  const failures = new FailedLogins(() => performance.now());
  return unaryMethod(codecs, async ({ name, password }, { timeoutMs, caller, counted, requestBytes }) => {
    await backend.readBarrier(timeoutMs, caller).catch(rethrowAsGrpcError);
    const { auth } = backend.machine.admin;
    if (!auth.isEnabled) throwEtcdError(etcdErrors.authNotEnabled);
    const hash = name === CONSOLE_USER ? undefined : auth.users.get(name)?.passwordHash;
    const { key, client } = counted.who;
    const owner = { key, client: { ...client, user: name } };
    const isCallerGone = () => !counted.counts;
    let refusedAs: 'wrong' | 'suspect' | undefined;
    const refuse = (why: 'wrong' | 'suspect') => {
      // An unknown user has the same description for both reasons.
      if (refusedAs === why || (refusedAs && hash === undefined)) return;
      refusedAs = why;
      counted.refusal = failures.describe({ client, name, password, users: auth.users }, why);
    };
    const isRight = async () =>
      typeof hash === 'string' &&
      (await backend.passwords.matches(password, hash, { owner, isCallerGone }).catch(rethrowAsGrpcError));
    const checkInQueue = async () => {
      if (requestBytes > MAX_QUEUED_LOGIN_BYTES) return false;
      const user = hash === undefined ? null : name;
      const credentials = JSON.stringify([name, password, hash]);
      const outcome = await queue.check({
        address: client.address,
        user,
        credentials,
        isCallerGone,
        isRight,
        onDelayed: refuse,
      });
      return outcome === 'unchecked' ? throwEtcdError(etcdErrors.tooManyRequests) : outcome === 'right';
    };
    // etcd's library logs in again for each new stream, which must not wait for a flood from its address.
    const isQueued = caller.isAnonymous && caller.loggedInUser() !== name;
    if (!(await (isQueued ? checkInQueue() : isRight())) || !hash) {
      refuse('wrong');
      throwEtcdError(hash === null ? authErrors.noPasswordUser : authErrors.failed);
    }
    counted.refusal = null;
    const token = await tokens.issue(name, hash).catch(rethrowAsGrpcError);
    return { header: headers.now(), token };
  });
}

function changes(backend: ClientApiBackend, { isCertificateOptional }: CertificatePolicy): Record<string, UnaryMethod> {
  const headers = new EtcdResponseHeaders(backend);
  // Every change's response contains only a header, so one codec serves them all.
  const change = <Request>(
    request: Decoder<Request>,
    changeOf: (request: Request, call: GrpcCall) => AuthChange | Promise<AuthChange>,
  ) =>
    unaryMethod({ request, response: pb.AuthEnableResponse }, async (asked, call) => {
      const wanted = await changeOf(asked, call);
      const record = prepareChangeRecord(backend, call, describeAuthChange(wanted, backend.machine.admin.auth));
      if (await proposeAdminChange(backend, wanted, call)) record();
      return { header: headers.now() };
    });
  return {
    AuthEnable: change(pb.AuthEnableRequest, () => ({ verb: 'auth enable' })),
    AuthDisable: change(pb.AuthDisableRequest, (_, { caller }) =>
      isCertificateOptional
        ? throwEtcdError(caller.denial(rootOnly) ?? authErrors.certificatesOptional)
        : { verb: 'auth disable' },
    ),
    UserAdd: change(pb.AuthUserAddRequest, async (request, call) => {
      const passwordHash = request.options?.noPassword ? null : await hashOf(backend, request, call);
      return { verb: 'user add', user: request.name, passwordHash };
    }),
    UserChangePassword: change(pb.AuthUserChangePasswordRequest, async (request, call) => {
      const passwordHash = request.password || request.hashedPassword ? await hashOf(backend, request, call) : '';
      return { verb: 'user passwd', user: request.name, passwordHash };
    }),
    UserDelete: change(pb.AuthUserDeleteRequest, ({ name }) => ({ verb: 'user delete', user: name })),
    UserGrantRole: change(pb.AuthUserGrantRoleRequest, ({ user, role }) => ({ verb: 'user grant-role', user, role })),
    UserRevokeRole: change(pb.AuthUserRevokeRoleRequest, ({ name, role }) => ({
      verb: 'user revoke-role',
      user: name,
      role,
    })),
    RoleAdd: change(pb.AuthRoleAddRequest, ({ name }) => ({ verb: 'role add', role: name })),
    RoleDelete: change(pb.AuthRoleDeleteRequest, ({ role }) => ({ verb: 'role delete', role })),
    RoleGrantPermission: change(pb.AuthRoleGrantPermissionRequest, ({ name, perm }) => {
      const permission = storedPermissionOf(perm ?? throwEtcdError(authErrors.permissionNotGiven));
      return { verb: 'role grant-permission', role: name, permission };
    }),
    RoleRevokePermission: change(pb.AuthRoleRevokePermissionRequest, (request) => ({
      verb: 'role revoke-permission',
      role: request.role,
      ...keyRangeAsText(request),
    })),
  };
}

async function hashOf(
  backend: ClientApiBackend,
  { password, hashedPassword }: pb.AuthUserChangePasswordRequest,
  call: GrpcCall,
): Promise<string> {
  // Hashing is expensive, so a caller who would be refused is refused first.
  await backend.readBarrier(call.timeoutMs, call.caller).catch(rethrowAsGrpcError);
  call.caller.require(rootOnly);
  if (Buffer.byteLength(password) > MAX_PASSWORD_BYTES) throwEtcdError(authErrors.passwordTooLong);
  if (password !== '' || hashedPassword === '') return backend.passwords.hash(password).catch(rethrowAsGrpcError);
  const hash = Buffer.from(hashedPassword, 'base64').toString();
  return BCRYPT_HASH.test(hash) ? hash : throwEtcdError(authErrors.notAHash);
}

function queries(backend: ClientApiBackend): Record<string, UnaryMethod> {
  const headers = new EtcdResponseHeaders(backend);
  const query =
    <Request, Fields>(answer: (auth: AuthStore, caller: ApiCaller, request: Request) => Fields) =>
    async (request: Request, { caller, timeoutMs }: GrpcCall) => {
      await backend.readBarrier(timeoutMs, caller).catch(rethrowAsGrpcError);
      return { header: headers.now(), ...answer(backend.machine.admin.auth, caller, request) };
    };
  return {
    AuthStatus: unaryMethod({ request: pb.AuthStatusRequest, response: pb.AuthStatusResponse }, query(status)),
    UserList: unaryMethod({ request: pb.AuthUserListRequest, response: pb.AuthUserListResponse }, query(userList)),
    RoleList: unaryMethod({ request: pb.AuthRoleListRequest, response: pb.AuthRoleListResponse }, query(roleList)),
    UserGet: unaryMethod({ request: pb.AuthUserGetRequest, response: pb.AuthUserGetResponse }, query(userGet)),
    RoleGet: unaryMethod({ request: pb.AuthRoleGetRequest, response: pb.AuthRoleGetResponse }, query(roleGet)),
  };
}

function status(auth: AuthStore, caller: ApiCaller) {
  caller.require(rootOnly);
  return { enabled: auth.isEnabled, authRevision: BigInt(auth.revision) };
}

function userList(auth: AuthStore, caller: ApiCaller) {
  caller.require(rootOnly);
  return { users: auth.users.sortedNames() };
}

function roleList(auth: AuthStore, caller: ApiCaller) {
  caller.require(rootOnly);
  return { roles: auth.roles.sortedNames() };
}

/** Users may read their own account. */
function userGet(auth: AuthStore, caller: ApiCaller, { name }: pb.AuthUserGetRequest) {
  if (caller.user() !== name) caller.require(rootOnly);
  return { roles: auth.users.get(name)?.roles ?? throwEtcdError(authErrors.userNotFound) };
}

/** Users may read their own roles. */
function roleGet(auth: AuthStore, caller: ApiCaller, { role }: pb.AuthRoleGetRequest) {
  if (!auth.users.get(caller.user() ?? '')?.roles.includes(role)) caller.require(rootOnly);
  return { perm: auth.roles.get(role)?.permissions.map(etcdPermission) ?? throwEtcdError(authErrors.roleNotFound) };
}
