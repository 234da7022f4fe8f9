/** A call with one answer that may take as long as the client waits for it. */
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import type { BidiMethod, BidiStream, IdentifiedCall } from '../../identity/identified-call.ts';
import type { FairSharing } from '../../limits/fair-sharing.ts';
import { budgetExhaustedError, MalformedRequestError } from '../../transport/grpc/errors.ts';
import type { BidiHandler } from '../../transport/grpc/methods.ts';
import type { Codecs } from './unary-method.ts';

/** A call is charged this many times its request's size: it keeps the request, and the keys and ranges built from it. */
const COPIES = 4;

interface BlockingCall extends IdentifiedCall {
  /** Aborts when the client is gone. */
  readonly signal: AbortSignal;
  /** Call it before waiting for another client, so that other requests can run meanwhile. */
  readonly onWait: () => void;
}

/** Returns a function that declares such a method. Its `answer` runs when fair sharing admits the call. */
export function blockingMethodsWith(sharing: Pick<FairSharing, 'takeSeats'>) {
  return <Request, Response>(
    codecs: Codecs<Request, Response>,
    answer: (request: Request, call: BlockingCall) => Promise<Response>,
  ): BidiMethod =>
    (bidiCall) => {
      const gone = new AbortController();
      const answerWhenAdmitted = async (request: Request, requestBytes: number) => {
        const release = await sharing.takeSeats(bidiCall.counted, requestBytes);
        try {
          gone.signal.throwIfAborted();
          const { caller, counted } = bidiCall;
          return await answer(request, { caller, counted, signal: gone.signal, onWait: release });
        } finally {
          release();
        }
      };
      return {
        ...singleRequestHandler(bidiCall, (bytes) => {
          answerWhenAdmitted(codecs.request.decode(bytes), bytes.length).then(
            (response) => {
              bidiCall.send(encodeProtobufMessage(codecs.response, response));
              bidiCall.end();
            },
            (error: unknown) => bidiCall.fail(error),
          );
        }),
        onClose: () => gone.abort(),
      };
    };
}

/** For a streaming call with a single request. The request is charged to the budget until the call ends. */
export function singleRequestHandler(
  bidiCall: BidiStream,
  onRequest: (request: Uint8Array) => void,
): Pick<BidiHandler, 'onMessage' | 'onEnd'> {
  let hasRequest = false;
  return {
    onMessage: (bytes) => {
      if (hasRequest) throw new MalformedRequestError('this call carries one message');
      hasRequest = true;
      if (!bidiCall.room.take(COPIES * bytes.length)) throw budgetExhaustedError();
      // Copy the bytes, because they may be a slice of a larger buffer.
      onRequest(new Uint8Array(bytes));
    },
    onEnd: () => {
      if (!hasRequest) throw new MalformedRequestError('the request ended before its message');
    },
  };
}
