/** The result of a check of hosts in one sentence. Only a failure stands in the way of a cluster. */
import { listed } from '../../../cluster-node/shared/contract/common/wording.ts';
import { plural } from '../../words/format.ts';

type Verdict = 'pass' | 'warn' | 'fail' | 'unknown';

interface Checked {
  readonly hosts: readonly { host: { name: string }; items: readonly { check: string; verdict: Verdict }[] }[];
  readonly links: readonly { verdict: Verdict }[];
}

export function checkVerdict({ hosts, links }: Checked): { verdict: Verdict; headline: string; detail: string } {
  /** "swap on db1 and db2". */
  const found = (wanted: Verdict) => {
    const hits = hosts.flatMap(({ host, items }) =>
      items.filter(({ verdict }) => verdict === wanted).map(({ check }) => ({ check, name: host.name })),
    );
    const where = (check: string) => {
      const names = hits.filter((hit) => hit.check === check).map(({ name }) => name);
      return hosts.length === 1 ? '' : ` on ${names.length === hosts.length ? 'all hosts' : listed(names)}`;
    };
    const ofHosts = [...Map.groupBy(new Set(hits.map(({ check }) => check)), where)].map(
      ([on, checks]) => listed(checks) + on,
    );
    const { length } = links.filter(({ verdict }) => verdict === wanted);
    return [...ofHosts, ...(length > 0 ? [plural(length, 'connection')] : [])].join('; ');
  };
  const [failed, warned, unknown] = [found('fail'), found('warn'), found('unknown')];
  if (failed) return { verdict: 'fail', headline: 'Not ready for a cluster.', detail: `Fix first: ${failed}.` };
  const notes = [warned && `Warnings: ${warned}.`, unknown && `Could not be checked: ${unknown}.`].filter(Boolean);
  if (notes.length === 0) return { verdict: 'pass', headline: 'Ready for a cluster.', detail: 'Every check passed.' };
  return {
    verdict: warned ? 'warn' : 'unknown',
    headline: 'No blocking problems found.',
    detail: notes.join(' '),
  };
}
