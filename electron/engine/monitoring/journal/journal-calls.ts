import { implement } from '@orpc/server';
import { type JournalOf, journalCalls, nodeCalls } from '../../../contract/journal.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { journalPage, watchJournal } from './journal.ts';

const os = implement(journalCalls);
const nodes = implement(nodeCalls);

export function journalHandlers(parts: HostContext) {
  const { hosts, store } = parts;
  const refuseUnknown = (of: JournalOf) => (of.kind === 'host' ? hosts.get(of.hostId) : store.cluster(of.clusterId));
  return os.router({
    watch: os.watch.handler(({ input, signal }) => {
      refuseUnknown(input.of);
      return watchJournal(parts, input, signal);
    }),
    page: os.page.handler(({ input }) => {
      refuseUnknown(input.of);
      return journalPage(parts, input);
    }),
  });
}

export function nodeHandlers({ store, agents }: HostContext) {
  return nodes.router({
    log: nodes.log.handler(({ input }) => {
      const member = store.getMember(input.nodeId);
      if (member) return agents.call(member.hostId, 'logTail', input);
      throw new FailureError({
        kind: 'notFound',
        message: `There is no node ${input.nodeId}.`,
        nextStep: 'List the nodes again; its cluster may have been destroyed.',
      });
    }),
  });
}
