/** Lets the gateway serve a call with a stream of answers, such as a snapshot, as fast as the client reads. */
import type { ConversationMethod } from '../grpc-conversation.ts';
import type { AnswerSource, StreamingMethod } from '../grpc-stream.ts';

export function asConversation(method: StreamingMethod): ConversationMethod {
  return (speaker) => {
    let source: AnswerSource | null = null;
    const sendNext = (): void => {
      if (source === null || !speaker.isOpen || speaker.unsentBytes > 0) return;
      try {
        const answer = source.next();
        if (answer === null) speaker.end();
        else if (answer.length === 0) setImmediate(sendNext);
        else speaker.say(answer);
      } catch (error) {
        speaker.fail(error);
      }
    };
    const begin = (opened: AnswerSource): void => {
      if (!speaker.isOpen) return opened.close();
      source = opened;
      sendNext();
    };
    return {
      onMessage: (request) =>
        void method(request, speaker.caller, speaker.counted).then(begin, (error: unknown) => speaker.fail(error)),
      onDrained: () => void setImmediate(sendNext),
      onEnd: () => undefined,
      onClose: () => source?.close(),
    };
  };
}
