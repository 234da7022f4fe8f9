/** grpc.health.v1.Health. Clients with health checking enabled keep a `Watch` open on each connection. */
import { grpcCode } from '../../../../kv/errors.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import {
  HealthCheckRequest,
  HealthCheckResponse,
  HealthCheckResponse_ServingStatus as Status,
} from '../../../../shared/contract/etcd/health.ts';
import { HEALTH_WATCH_PATH } from '../../accounting/client-connection.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { BidiMethod, UnaryMethod } from '../../identity/identified-call.ts';
import { throwEtcdError } from '../../transport/grpc/errors.ts';
import { singleRequestHandler } from '../basics/blocking-method.ts';
import { decodeRequest, unaryMethod } from '../basics/unary-method.ts';

const SERVICES = new Set(['', 'etcdserverpb.Health']);
/** How often the status is compared with the one that the watchers were sent. */
const POLL_MS = 100;

/** False for a node that is removed or has stopped serving clients. Such a node receives no more changes. */
export function isInService({ members, self, isShut }: ClientApiBackend): boolean {
  return !isShut && members.some(({ memberSlot }) => memberSlot === self.memberSlot);
}

function statusOf(backend: ClientApiBackend): Status {
  const isOpen = isInService(backend) && !backend.machine.admin.isClosed && !backend.awaitsCommit;
  return isOpen && backend.status().believedLeader !== 0 ? Status.SERVING : Status.NOT_SERVING;
}

export function healthCheckMethod(backend: ClientApiBackend): [string, UnaryMethod] {
  const method = unaryMethod({ request: HealthCheckRequest, response: HealthCheckResponse }, ({ service }) =>
    SERVICES.has(service)
      ? { status: statusOf(backend) }
      : throwEtcdError({ code: grpcCode.notFound, message: 'unknown service' }),
  );
  return ['/grpc.health.v1.Health/Check', method];
}

/** Sends the current status and then each change. As in etcd, the stream of an unknown service stays open. */
export function healthWatchMethod(backend: ClientApiBackend): [string, BidiMethod] {
  const watchers = new Set<(status: Status) => void>();
  let timer: NodeJS.Timeout | undefined;
  const poll = () => {
    const status = statusOf(backend);
    for (const tell of watchers) tell(status);
    timer = watchers.size > 0 ? timer?.refresh() : undefined;
  };
  const method: BidiMethod = (bidiCall) => {
    let reported: Status | null = null;
    const tell = (status: Status) => {
      if (status !== reported) bidiCall.send(encodeProtobufMessage(HealthCheckResponse, { status }));
      reported = status;
    };
    const begin = (bytes: Uint8Array) => {
      if (!SERVICES.has(decodeRequest(HealthCheckRequest, bytes).service)) return tell(Status.SERVICE_UNKNOWN);
      watchers.add(tell);
      timer ??= setTimeout(poll, POLL_MS).unref();
      tell(statusOf(backend));
    };
    return { ...singleRequestHandler(bidiCall, begin), onClose: () => void watchers.delete(tell) };
  };
  return [HEALTH_WATCH_PATH, method];
}
