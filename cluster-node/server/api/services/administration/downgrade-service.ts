/**
 * etcdserverpb.Maintenance/Downgrade. Synod emulates one version of etcd, so no target is valid and no downgrade runs.
 */
import { downgradeErrors } from '../../../../kv/errors.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import type { UnaryMethod } from '../../identity/identified-call.ts';
import { throwEtcdError } from '../../transport/grpc/errors.ts';
import { unaryMethod } from '../basics/unary-method.ts';

export function downgradeMethods(): [string, UnaryMethod][] {
  const method = unaryMethod(
    { request: pb.DowngradeRequest, response: pb.DowngradeResponse },
    ({ action, version }) => {
      if (action === pb.DowngradeRequest_DowngradeAction.CANCEL) throwEtcdError(downgradeErrors.noneRunning);
      return throwEtcdError(
        /^\d+\.\d+(\.\d+)?$/.test(version) ? downgradeErrors.invalidTarget : downgradeErrors.wrongFormat,
      );
    },
  );
  return [['/etcdserverpb.Maintenance/Downgrade', method]];
}
