/**
 * etcdserverpb.Maintenance/Downgrade. Synod emulates one version of etcd, so no target is valid and no downgrade runs.
 */
import * as pb from '../../shared/contract/etcd/rpc.ts';
import { downgradeErrors } from '../../kv/errors.ts';
import { fail, unary } from './calls.ts';
import type { UnaryMethod } from './grpc-server.ts';

export function downgradeMethods(): [string, UnaryMethod][] {
  const method = unary({ request: pb.DowngradeRequest, response: pb.DowngradeResponse }, ({ action, version }) => {
    if (action === pb.DowngradeRequest_DowngradeAction.CANCEL) fail(downgradeErrors.noneRunning);
    return fail(/^\d+\.\d+(\.\d+)?$/.test(version) ? downgradeErrors.invalidTarget : downgradeErrors.wrongFormat);
  });
  return [['/etcdserverpb.Maintenance/Downgrade', method]];
}
