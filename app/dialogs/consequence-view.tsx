/** The consequences of an action, shown in its dialog and while the operator draws a partition. */
import { ArrowRight, CircleCheck } from 'lucide-react';
import type { ReactNode } from 'react';
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { ActionConsequence } from '../../electron/contract/changes/actions.ts';
import type { ClusterView } from '../../electron/contract/model/model.ts';
import { cn } from '../ui/class-names.ts';
import { Collapsible } from '../ui/collapsible.tsx';
import { remedyHints } from '../ui/hints.tsx';
import { MessageList } from '../ui/message-list.tsx';
import { NodeColourSwatch } from '../ui/swatch.tsx';
import { writeLossOf } from './action-button.ts';

export function ActionConsequenceView(props: {
  consequence: ActionConsequence;
  cluster: ClusterView | null;
  compact?: boolean;
}) {
  const { consequence } = props;
  const loss = writeLossOf(consequence, props.cluster?.name);
  const bringsBack = consequence.before.writable === false && consequence.after.writable === true;
  const stopping = consequence.isClosed ? 'Commits' : 'Writes';
  const [before, after] = [consequence.before, consequence.after].map(describeQuorum);
  // If the action changes neither quorum, availability nor leader, these three facts are not worth showing.
  const hasEffect =
    before !== after ||
    consequence.expectedUnavailabilityMs !== 0 ||
    consequence.predictedLeader !== props.cluster?.leader?.nodeId;
  const leader = props.cluster?.nodes.find((node) => node.nodeId === consequence.predictedLeader);
  return (
    <div className="grid gap-3">
      <MessageList items={consequence.refusals} hints={remedyHints(consequence.remedies)} tone="refusal" />
      {consequence.result !== undefined && consequence.refusals.length === 0 && (
        <p className="flex items-center gap-2 rounded-lg bg-okwash px-3 py-2 font-medium">
          <CircleCheck aria-hidden className="size-4 shrink-0 text-ok" /> {consequence.result}
        </p>
      )}
      {loss === null ? (
        <MessageList items={consequence.warnings} tone="warning" />
      ) : (
        <MessageList
          title={`This ${loss.isCertain ? 'stops' : 'may stop'} ${loss.what}.`}
          items={consequence.warnings}
          tone="danger"
        />
      )}
      {(hasEffect || props.compact) && (
        <dl
          className={cn(
            'grid gap-px overflow-hidden rounded-lg border border-line bg-line',
            props.compact === true ? 'grid-cols-[repeat(auto-fit,minmax(200px,1fr))]' : 'grid-cols-3',
          )}
        >
          <Fact term="Quorum">
            {before !== after && (
              <>
                {before}
                <ArrowRight aria-label="becomes" className="mx-1.5 inline size-3.5 text-faint" />
              </>
            )}
            <b className={cn('font-semibold whitespace-nowrap', consequence.after.writable === false && 'text-bad')}>
              {after}
            </b>
          </Fact>
          <Fact term="Expected leader">
            {leader === undefined ? (
              describeLeader(consequence)
            ) : (
              <span className="inline-flex items-center gap-1.5">
                <NodeColourSwatch memberSlot={leader.memberSlot} />
                {leader.name}
                {props.cluster?.leader?.nodeId === leader.nodeId && <span className="text-faint">unchanged</span>}
              </span>
            )}
          </Fact>
          <Fact term={bringsBack ? stopping : `${stopping} stop`}>
            {bringsBack ? (
              <span className="font-medium text-ok">resume</span>
            ) : consequence.expectedUnavailabilityMs === null ? (
              <span className="font-medium text-bad">
                {consequence.undo === null ? 'permanently' : 'until you undo the action'}
              </span>
            ) : consequence.expectedUnavailabilityMs === 0 ? (
              'not at all'
            ) : (
              `for about ${formatDuration(consequence.expectedUnavailabilityMs)}`
            )}
          </Fact>
        </dl>
      )}
      <p className="text-dim">
        <span className="font-medium text-text">
          {consequence.undo !== null
            ? 'To undo: '
            : consequence.expectedUnavailabilityMs === null && 'This cannot be undone.'}
        </span>
        {consequence.undo}
      </p>
      {!props.compact && consequence.runsOnHosts.length > 0 && <Runs runs={consequence.runsOnHosts} />}
    </div>
  );
}

/** Used if no leader can be predicted. There will be one if there is a quorum. */
function describeLeader({ after }: ActionConsequence): string {
  if (after.writable === null) return 'unknown';
  return after.writable ? 'elected by the remaining majority' : 'none';
}

function describeQuorum({ working, voters, writable, tolerates }: ActionConsequence['before']): string {
  const writes = writable === null ? 'writes unknown' : writable ? `tolerates ${Math.max(0, tolerates)}` : 'no writes';
  return `${working} of ${voters}, ${writes}`;
}

function Fact({ term, children }: { term: string; children: ReactNode }) {
  return (
    <div className="bg-panel px-3 py-2">
      <dt className="text-faint">{term}</dt>
      <dd className="mt-0.5">{children}</dd>
    </div>
  );
}

function Runs({ runs }: { runs: ActionConsequence['runsOnHosts'] }) {
  return (
    <Collapsible title="Commands and hosts">
      <ul className="overflow-hidden rounded-lg border border-line bg-bg font-mono text-xs">
        {runs.map((run) => (
          <li
            key={`${run.host} ${run.what}`}
            className="grid grid-cols-[110px_1fr] gap-3 border-line px-3 py-1.5 not-first:border-t"
          >
            <span className="truncate text-dim">{run.host}</span>
            <span className="break-words">{run.what}</span>
          </li>
        ))}
      </ul>
    </Collapsible>
  );
}
