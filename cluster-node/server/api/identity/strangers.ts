/**
 * A stranger is a connection without a certificate, which the setting `clientCertificates` allows. Without a valid token,
 * it may only find the nodes and log in.
 */
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { authErrors, type EtcdError } from '../../../kv/errors.ts';
import { presentedChainOf } from '../../net/current-tls.ts';

/** Clients call these to find a node before they log in. */
export const OPEN_METHODS: ReadonlySet<string> = new Set([
  '/etcdserverpb.Cluster/MemberList',
  '/etcdserverpb.Maintenance/Status',
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/Watch',
]);
const LOGIN_METHOD = '/etcdserverpb.Auth/Authenticate';

export function isStranger(socket: Socket): boolean {
  return socket instanceof TLSSocket && presentedChainOf(socket).length === 0;
}

/** For a stranger's call that has no valid token. Both errors make client libraries log in. */
export function refusalBeforeLogin(path: string, { hasToken }: { readonly hasToken: boolean }): EtcdError | null {
  if (path === LOGIN_METHOD || OPEN_METHODS.has(path)) return null;
  return hasToken ? authErrors.invalidToken : authErrors.userEmpty;
}
