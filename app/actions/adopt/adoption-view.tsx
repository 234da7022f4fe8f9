/** The record that would be taken over, and who wrote it. */
import { CircleCheck, CircleHelp, CircleX } from 'lucide-react';
import type { ReactNode } from 'react';
import type { Adoption } from '../../../electron/contract/adoption.ts';
import { Sentences } from '../../ui/sentences.tsx';
import { TableHead } from '../../ui/table-head.tsx';
import { formatDateTime } from '../../words/format.ts';

const standings: Record<Adoption['standing'], string> = {
  new: 'new to this console',
  behind: 'changed by another console since this one last read it',
  same: 'already known to this console; nothing to take over',
};
const results = { inProgress: 'not finished', succeeded: 'succeeded', failed: 'failed' };
const states = {
  seen: { icon: CircleCheck, word: 'found', tone: 'text-ok' },
  absent: { icon: CircleX, word: 'missing', tone: 'text-bad' },
  unknown: { icon: CircleHelp, word: 'unknown: host not reached', tone: 'text-unknown' },
};

export function AdoptionView({ found }: { found: Adoption }) {
  const { lastOperation: last } = found;
  return (
    <section aria-label="Cluster to take over" className="grid gap-3" data-testid="adoption">
      {!found.isAuthorityKnown && found.standing !== 'same' && (
        <Sentences
          tone="warning"
          items={[
            'This console does not know the CA yet. Compare the fingerprint with the other console before you take over.',
          ]}
        />
      )}
      <Sentences tone="warning" items={found.differences} />
      <dl className="grid grid-cols-[110px_1fr] gap-y-1 rounded-lg border border-line bg-bg px-3 py-2.5">
        <Fact term="cluster">
          <b className="font-semibold">{found.name}</b>{' '}
          <span className="font-mono text-xs text-dim">{found.clusterId}</span>, {found.place} place
        </Fact>
        <Fact term="standing">{standings[found.standing]}</Fact>
        <Fact term="last">
          "{last.title}" by {last.who}, {formatDateTime(last.startedAtUnixMs)}: {results[last.result]}
        </Fact>
        <Fact term="CA">
          <span className="font-mono text-xs break-all">{found.authority}</span>{' '}
          <span className="text-dim">{found.isAuthorityKnown ? 'known here' : 'first seen here'}</span>
        </Fact>
        <Fact term="its key">
          {found.hasKey
            ? 'on this console: all actions are possible'
            : 'not on this console: until you import it, you can only watch, restart, fail over and destroy'}
        </Fact>
        <Fact term="record">
          {found.sequence}, digest <span className="font-mono text-xs break-all">{found.digest}</span>
        </Fact>
      </dl>
      <table className="w-full border-collapse text-left">
        <TableHead columns={['node', 'address', 'host', 'state']} />
        <tbody>
          {found.members.map((member) => {
            const { icon: Icon, word, tone } = states[member.state];
            return (
              <tr key={member.nodeId} className="border-t border-line">
                <th scope="row" className="py-1.5 pr-3 font-medium">
                  {member.name}
                </th>
                <td className="pr-3 font-mono text-xs text-dim">{member.address}</td>
                <td className="pr-3">
                  {member.host}
                  {member.hostId === null && <span className="text-warn"> will be added to the fleet</span>}
                </td>
                <td>
                  <span className="inline-flex items-center gap-1.5">
                    <Icon aria-hidden className={`size-4 ${tone}`} /> {word}
                  </span>
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </section>
  );
}

function Fact({ term, children }: { term: string; children: ReactNode }) {
  return (
    <>
      <dt className="text-faint">{term}</dt>
      <dd className="min-w-0">{children}</dd>
    </>
  );
}
