/** One call over a unix socket that speaks the line protocol of contract/calls/admin.ts: connect, ask, read the answer, close. */
import { connect } from 'node:net';
import type { z } from 'zod';
import { LineSplitter } from '../../server/net/line-splitter.ts';
import { ProgressTimeout } from '../../shared/basics/progress-timeout.ts';
import { adminReplySchema, type CallError } from '../../shared/contract/calls/admin.ts';

const MAX_REPLY_BYTES = 1 << 20;

/** A call that did not give its result; `callError` is what may cross to another process. */
export class CallFailedError extends Error {
  override readonly name = 'CallFailedError';
  readonly callError: CallError;

  constructor(callError: CallError, options?: ErrorOptions) {
    super(callError.message, options);
    this.callError = callError;
  }
}

export function callFailedError(kind: CallError['kind'], message: string, nextStep?: string): CallFailedError {
  return new CallFailedError(nextStep === undefined ? { kind, message } : { kind, message, nextStep });
}

export interface SocketCall<R extends z.ZodType> {
  readonly socketPath: string;
  readonly call: string;
  readonly params: unknown;
  readonly result: R;
  /** The timeout for connecting, and again for the complete answer. */
  readonly timeoutMs: number;
}

/** Throws CallFailedError: `notRunning` when nobody listens, `timeout` when no answer came: then the outcome is unknown. */
export async function callSocket<R extends z.ZodType>(request: SocketCall<R>): Promise<z.infer<R>> {
  const reply = adminReplySchema.safeParse(parseJson(await exchangeLine(request), request));
  if (!reply.success) throw callFailedError('failed', `${describe(request)} returned an invalid response`);
  if (!reply.data.ok) throw new CallFailedError(reply.data.error);
  const result = request.result.safeParse(reply.data.result);
  if (!result.success) {
    throw new CallFailedError(
      {
        kind: 'failed',
        message: `${describe(request)} returned a result in an unexpected format: ${result.error.message}`,
      },
      { cause: result.error },
    );
  }
  return result.data;
}

type AnySocketCall = SocketCall<z.ZodType>;

function describe(request: AnySocketCall): string {
  return `'${request.call}' on ${request.socketPath}`;
}

function parseJson(line: string, request: AnySocketCall): unknown {
  try {
    return JSON.parse(line);
  } catch (cause) {
    throw new CallFailedError({ kind: 'failed', message: `${describe(request)} did not return JSON` }, { cause });
  }
}

function exchangeLine(request: AnySocketCall): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ path: request.socketPath });
    const splitter = new LineSplitter(MAX_REPLY_BYTES);
    const fail = (error: CallFailedError) => {
      patience.stop();
      socket.destroy();
      reject(error);
    };
    const patience = new ProgressTimeout(request.timeoutMs, () =>
      fail(callFailedError('timeout', `${describe(request)} did not respond within ${request.timeoutMs} ms`)),
    );
    socket.on('connect', () => {
      patience.progress();
      socket.write(`${JSON.stringify({ id: 1, call: request.call, params: request.params })}\n`);
    });
    socket.on('data', (chunk: Buffer) => {
      try {
        const line = splitter.push(chunk)[0];
        if (line === undefined) return;
        patience.stop();
        socket.destroy();
        resolve(line);
      } catch (cause) {
        fail(new CallFailedError({ kind: 'failed', message: `${describe(request)}: ${String(cause)}` }, { cause }));
      }
    });
    socket.on('error', (cause: NodeJS.ErrnoException) => {
      if (cause.code === 'ENOENT' || cause.code === 'ECONNREFUSED') {
        fail(
          new CallFailedError(
            { kind: 'notRunning', message: `no process is listening on ${request.socketPath}` },
            { cause },
          ),
        );
      } else {
        // The other side ended during the call: it is not running now, and whether it acted before is unknown.
        const ended = cause.code === 'ECONNRESET' || cause.code === 'EPIPE';
        const message = `${describe(request)}: ${cause.message}`;
        fail(new CallFailedError({ kind: ended ? 'notRunning' : 'failed', message }, { cause }));
      }
    });
    socket.on('close', () =>
      fail(callFailedError('notRunning', `${describe(request)}: connection closed without a response`)),
    );
  });
}
