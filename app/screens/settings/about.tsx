import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { formatRoute } from '../../route/route.ts';
import { calls, perOccasion } from '../../state/calls.ts';
import { connection, useEngineReached } from '../../state/connection.ts';
import { useStore } from '../../state/store.ts';
import { Card } from '../../ui/card.tsx';
import { Unknown } from '../../ui/figures.tsx';
import { formatDateTime } from '../../words/format.ts';
import { Setting } from './setting.tsx';

/** Version, start time and state folder of the engine. */
export function About() {
  const reached = useEngineReached();
  // Requested again after each reconnect, because it may be a different engine.
  const since = useStore(connection, ({ sinceUnixMs }) => sinceUnixMs);
  const { data: last = null } = useQuery(
    perOccasion(
      String(since),
      calls.console.about.queryOptions({ enabled: reached, placeholderData: keepPreviousData }),
    ),
  );
  const said = (text: string | undefined) =>
    text === undefined ? <Unknown /> : <span className="font-mono text-xs break-all select-all">{text}</span>;
  return (
    <Card title="This console" testId="about">
      <Setting name="Version" hint="The nodes and agents that it installs have the same version.">
        {said(last?.engineVersion)}
      </Setting>
      <Setting
        name="State folder"
        hint="Contains the fleet, trusted host keys, history and the clusters' CA keys. Back it up."
      >
        {said(last?.stateFolder)}
      </Setting>
      <Setting name="Started as" hint={last === null ? undefined : `Since ${formatDateTime(last.startedAtUnixMs)}.`}>
        {said(last?.startedAs)}
      </Setting>
      <Setting name="Gallery" hint="Every component in all its states, for developers of the console.">
        <a className="text-accent underline" href={formatRoute({ screen: 'gallery' })}>
          Open the gallery
        </a>
      </Setting>
    </Card>
  );
}
