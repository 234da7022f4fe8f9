/** The cells with which every table of nodes begins: the node with its host, and its state. */
import type { ReactNode } from 'react';
import { describeAuthor } from '../../../electron/contract/model/authors.ts';
import { formatBallot, type NodeView } from '../../../electron/contract/model/model.ts';
import { fleetStore } from '../../live/fleet.ts';
import { NodeStateMark } from '../../live/node-state-mark.tsx';
import type { NodeDisplayState } from '../../live/node-state.ts';
import { useLinkKeepingPeriod } from '../../route/router.ts';
import { useStore } from '../../state/store.ts';
import { cn } from '../../ui/class-names.ts';
import { NodeColourSwatch } from '../../ui/swatch.tsx';
import { paxosTermTooltips } from '../../words/etcd-names.ts';

export function NodeName({ node: { memberSlot, name, hostId }, isOneLine }: { node: NodeView; isOneLine?: boolean }) {
  const host = useStore(fleetStore, (value) => value?.hosts.find((one) => one.hostId === hostId)?.name ?? hostId);
  const linkTo = useLinkKeepingPeriod();
  return (
    <th scope="row" className={cn('pr-3 pl-3.5 font-medium', isOneLine ? 'max-w-52 truncate' : 'py-2')}>
      <NodeColourSwatch memberSlot={memberSlot} className="mr-2" />
      {name}
      <span className={cn('text-xs font-normal text-dim', isOneLine ? 'pl-1.5' : 'block pl-[18px]')}>
        on{' '}
        <a
          className="underline decoration-edge hover:text-text"
          href={linkTo({ screen: 'host', hostId, tab: 'overview' })}
        >
          {host}
        </a>
      </span>
    </th>
  );
}

const standings = { voter: null, learner: 'learner, does not vote', outside: 'not in the cluster' };

export function NodeStateCell(props: {
  node: NodeView;
  state: NodeDisplayState;
  isOneLine?: boolean;
  children?: ReactNode;
}) {
  const { node, state, isOneLine, children } = props;
  const { condition, trouble } = state;
  const role =
    trouble !== null && trouble.word !== condition && (condition === 'leader' || condition === 'follower') && condition;
  const note = [
    role,
    standings[node.standing],
    node.stoppedBy && `by ${describeAuthor(node.stoppedBy)}`,
    node.isVouchedFor && 'up according to peers',
  ]
    .filter(Boolean)
    .join(' · ');
  return (
    <td className="pr-3">
      <div
        data-testid={`node-condition-${node.name}`}
        title={
          node.sample ? `Ballot ${formatBallot(node.sample.leaderBallot)}. ${paxosTermTooltips.ballot}` : undefined
        }
        className={cn(isOneLine && 'mr-2 inline-flex items-center gap-2 align-middle')}
      >
        <NodeStateMark state={state} />
        {note !== '' && <span className="block pt-0.5 text-xs text-dim">{note}</span>}
      </div>
      {children}
    </td>
  );
}
