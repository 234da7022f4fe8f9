/** A call with one answer that may take as long as the client waits for it. */
import type { BinaryWriter } from '@bufbuild/protobuf/wire';
import { encodeMessage } from '../basics/encode-message.ts';
import type { Caller } from './caller.ts';
import type { Conversation, ConversationMethod } from './grpc-conversation.ts';

/** `signal` aborts when the client is gone. */
export function patient<Request, Response>(
  codecs: {
    readonly request: { decode(bytes: Uint8Array): Request };
    readonly response: { encode(message: Response, writer: BinaryWriter): BinaryWriter };
  },
  answer: (request: Request, caller: Caller, signal: AbortSignal) => Promise<Response>,
): ConversationMethod {
  return (speaker): Conversation => {
    const gone = new AbortController();
    return {
      onMessage: (bytes) => {
        answer(codecs.request.decode(bytes), speaker.caller, gone.signal).then(
          (response) => {
            speaker.say(encodeMessage(codecs.response, response));
            speaker.end();
          },
          (error: unknown) => speaker.fail(error),
        );
      },
      onEnd: () => undefined,
      onClose: () => gone.abort(),
    };
  };
}
