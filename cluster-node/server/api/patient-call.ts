/** A call with one answer that may take as long as the client waits for it. */
import type { BinaryWriter } from '@bufbuild/protobuf/wire';
import { encodeMessage } from '../../shared/basics/encode-message.ts';
import type { Caller } from './caller.ts';
import type { FairSharing } from './fair-sharing.ts';
import { type Conversation, type ConversationMethod, noRoom, type Speaker } from './grpc-conversation.ts';
import { MalformedRequestError } from './grpc-frame.ts';

/** A waiting call keeps its request, and the keys and ranges that are made from it. */
const COPIES = 4;

interface PatientCall extends Pick<Speaker, 'counted'> {
  /** Aborts when the client is gone. */
  readonly signal: AbortSignal;
  /** Call it before waiting for another client, so that other requests can run meanwhile. */
  readonly onWait: () => void;
}

/** `answer` runs when it is the client's turn. */
export function patient<Request, Response>(
  sharing: Pick<FairSharing, 'takeSeats'>,
  codecs: {
    readonly request: { decode(bytes: Uint8Array): Request };
    readonly response: { encode(message: Response, writer: BinaryWriter): BinaryWriter };
  },
  answer: (request: Request, caller: Caller, call: PatientCall) => Promise<Response>,
): ConversationMethod {
  return (speaker): Conversation => {
    const gone = new AbortController();
    const answerInTurn = async (request: Request, requestBytes: number) => {
      const release = await sharing.takeSeats(speaker.counted, requestBytes);
      try {
        gone.signal.throwIfAborted();
        return await answer(request, speaker.caller, {
          counted: speaker.counted,
          signal: gone.signal,
          onWait: release,
        });
      } finally {
        release();
      }
    };
    return {
      ...oneRequest(speaker, (bytes) => {
        answerInTurn(codecs.request.decode(bytes), bytes.length).then(
          (response) => {
            speaker.say(encodeMessage(codecs.response, response));
            speaker.end();
          },
          (error: unknown) => speaker.fail(error),
        );
      }),
      onClose: () => gone.abort(),
    };
  };
}

/** For a conversation with a single request. The request is charged to the budget until the call ends. */
export function oneRequest(
  speaker: Speaker,
  hear: (request: Uint8Array) => void,
): Pick<Conversation, 'onMessage' | 'onEnd'> {
  let hasRequest = false;
  return {
    onMessage: (bytes) => {
      if (hasRequest) throw new MalformedRequestError('this call carries one message');
      hasRequest = true;
      if (!speaker.room.take(COPIES * bytes.length)) throw noRoom();
      // The bytes may be part of a larger block.
      hear(new Uint8Array(bytes));
    },
    onEnd: () => {
      if (!hasRequest) throw new MalformedRequestError('the request ended before its message');
    },
  };
}
