/** Hints for the engine's remedies: a link to the remedy's page, or its command if the console has no form for it. */
import type { ReactNode } from 'react';
import type { Remedy } from '../../electron/contract/model/remedies.ts';
import { linkToNavDestination, type NavDestination, navDestinationOf } from '../route/destinations.ts';
import { needOfDestination } from '../route/needs.ts';
import { clusterTabNames, formatRoute, type HostTab, parseRoute } from '../route/route.ts';
import { lackedRole, type Need } from '../state/person.ts';
import { Link } from './link.tsx';
import { TextWithInlineCode } from './prose.tsx';

interface Hint {
  /** A whole sentence or, if `place` is set, the name of the job that is done there. */
  readonly text: string;
  readonly place?: string;
  readonly href?: string | undefined;
}

/** One line for each place. Some remedies have no hint, because the engine's message is enough to find them. */
export function remedyHints(remedies: readonly Remedy[] = []): ReactNode[] {
  const hints = remedies.flatMap((remedy) => hintFor(remedy) ?? []);
  return Array.from(
    Map.groupBy(hints, ({ text, place, href }) => href ?? place ?? text),
    ([key, same]) => {
      const { place, href } = same[0] ?? {};
      const text = [...new Set(same.map((hint) => hint.text))].join(' or ');
      return (
        <span key={key} className="mt-1 block [overflow-wrap:anywhere]">
          <TextWithInlineCode text={place ? `To ${text}, go to ` : text} />
          {href ? (
            <Link className="relative z-10" href={href}>
              {place}
            </Link>
          ) : (
            place
          )}
          {place && '.'}
        </span>
      );
    },
  );
}

function withLackedRole(job: string, need: Need | undefined): string {
  const role = lackedRole(need);
  return role === null ? job : `${job} (with the ${role} role)`;
}

function hintFor({ kind, cluster, host }: Remedy): Hint | undefined {
  // A remedy that names no cluster is about the one on the screen.
  const shown = parseRoute(globalThis.location?.hash ?? '');
  const clusterId = cluster ?? ('clusterId' in shown ? shown.clusterId : undefined);
  const toJob = (job: NavDestination): Hint => ({
    text: withLackedRole(
      job.label.replace(/^./, (first) => first.toLowerCase()),
      needOfDestination(job),
    ),
    place: job.tab ? clusterTabNames[job.tab].join(' › ') : 'Fleet',
    href: job.tab && !clusterId ? undefined : linkToNavDestination(job, clusterId ?? ''),
  });
  const onHost = (text: string, tab: HostTab): Hint => ({
    text,
    place: "the host's page",
    href: host && formatRoute({ screen: 'host', hostId: host, tab }),
  });
  const withoutDestination: Partial<Record<Remedy['kind'], Hint>> = {
    continueChange: toJob({ label: 'Continue the interrupted operation', tab: 'overview' }),
    abandonChange: toJob({ label: 'Abandon the change', tab: 'settings' }),
    startNode: toJob({ label: 'Start a node', tab: 'nodes' }),
    destroyCluster: { text: "“Destroy the cluster” is under “Actions” in the cluster's header." },
    endMaintenance: onHost('end the maintenance', 'overview'),
    forgetHost: onHost('remove the host from the fleet', 'setup'),
    backUpFromNode: {
      text: "To back up one node's copy of an earlier generation, run `synod cluster backup CLUSTER --to FILE --as-known-by NODE --generation N`. To back up its current data, choose the node as the backup's “Content”.",
    },
    chooseCompaction: {
      text: 'To keep less history, go back and enter a period such as 1h in “Automatic compaction”, under “Compaction, quota, metrics and additional names”.',
    },
    setPrometheus: { text: 'Set the Prometheus address on the command line: `synod history prometheus URL`' },
    ...(!cluster && {
      giveS3Ca: { text: 'Enter the CA under “Custom CA”, below the credentials.' },
      giveS3Login: { text: 'Enter the session token under “Temporary credentials”.' },
    }),
  };
  const destination = navDestinationOf(kind);
  return withoutDestination[kind] ?? (destination && toJob(destination));
}
