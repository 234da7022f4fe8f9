/** Finds out whether the source's users have changed, and reads them. Only a snapshot of etcd has the passwords' hashes. */
import { readSync } from 'node:fs';
import { open, unlink } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import type { AuthData } from '../../kv/admin/admin-change.ts';
import { authDataOf, storedPermissionOf } from '../../kv/admin/etcd-auth.ts';
import { grpcCode } from '../../kv/errors.ts';
import { ETCD_SNAPSHOT_METHOD } from '../../shared/contract/cluster/snapshot-preamble.ts';
import * as pb from '../../shared/contract/etcd/rpc.ts';
import { BoltReader } from '../../shared/formats/bolt-reader.ts';
import { readEtcdMetadata } from '../../shared/formats/etcd-buckets.ts';
import { hasGrpcCode, type SourceClient } from './source-client.ts';

const NO_REQUEST = new Uint8Array(0);
const ROOT_ROLE = 'root';

/** null: unknown, because etcd 3.4 does not count the changes, and a new password is the only one that it hides. */
export async function haveUsersChanged(client: SourceClient, known: AuthData): Promise<boolean | null> {
  const call = (method: string, request: Uint8Array = NO_REQUEST) =>
    client.unary(`/etcdserverpb.Auth/${method}`, request);
  try {
    const { enabled, authRevision } = pb.AuthStatusResponse.decode(await call('AuthStatus'));
    return enabled !== known.isEnabled || Math.max(1, Number(authRevision)) !== known.revision;
  } catch (error) {
    if (!hasGrpcCode(error, grpcCode.unimplemented)) throw error;
  }
  const isSame = (theirs: readonly unknown[], own: readonly unknown[]) =>
    isDeepStrictEqual(new Set(theirs), new Set(own));
  const names = (entries: readonly { name: string }[]) => entries.map(({ name }) => name);
  if (!isSame(pb.AuthUserListResponse.decode(await call('UserList')).users, names(known.users))) return true;
  if (!isSame(pb.AuthRoleListResponse.decode(await call('RoleList')).roles, names(known.roles))) return true;
  const areSame = await Promise.all([
    ...known.users.map(async ({ name, roles }) => {
      const answer = await call('UserGet', pb.AuthUserGetRequest.encode({ name }).finish());
      return isSame(pb.AuthUserGetResponse.decode(answer).roles, roles);
    }),
    // etcd reports permissions for the root role that it does not store.
    ...known.roles.map(async ({ name: role, permissions }) => {
      const answer = await call('RoleGet', pb.AuthRoleGetRequest.encode({ role }).finish());
      return (
        role === ROOT_ROLE || isSame(pb.AuthRoleGetResponse.decode(answer).perm.map(storedPermissionOf), permissions)
      );
    }),
  ]);
  return areSame.includes(false) || (known.users.length === 0 ? false : null);
}

/** The snapshot passes through a file at `scratchPath`, which has no name, so that a crash leaves nothing behind. */
export async function readUsersFromSnapshot(client: SourceClient, scratchPath: string): Promise<AuthData> {
  await using file = await open(scratchPath, 'w+', 0o600);
  await unlink(scratchPath);
  await client.use(async (connection) => {
    for await (const message of connection.stream(ETCD_SNAPSHOT_METHOD, NO_REQUEST))
      await file.writeFile(pb.SnapshotResponse.decode(message).blob);
  });
  const read = (position: number, length: number) => {
    const bytes = Buffer.allocUnsafe(length);
    return bytes.subarray(0, readSync(file.fd, bytes, 0, length, position));
  };
  return authDataOf(readEtcdMetadata(new BoltReader({ bytes: (await file.stat()).size, read })).auth);
}
