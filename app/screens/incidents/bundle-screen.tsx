/** The Incidents page for a bundle. It is read-only and never calls the engine. */
import { useEffect, useMemo } from 'react';
import type { IncidentBundle } from '../../../electron/contract/incidents/bundle.ts';
import { nearestExplanation, openedBundle } from '../../live/bundle.ts';
import { fixedPeriodChoice, formatPeriodChoice } from '../../live/period-choice.ts';
import { formatRoute } from '../../route/route.ts';
import { useRoute } from '../../route/router.ts';
import { timeZonePreference } from '../../state/preferences.ts';
import { useStore } from '../../state/store.ts';
import { Button } from '../../ui/button.tsx';
import { Collapsible } from '../../ui/collapsible.tsx';
import { Link } from '../../ui/link.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { ScrollRegion } from '../../ui/scroll-region.tsx';
import { formatDateTime } from '../../words/format.ts';
import { incidentPeriodUrl, usePostMortemPeriod, useIncidentSelection } from './address.ts';
import { MissingBundleData, OpenBundleButton } from './bundle-buttons.tsx';
import { IncidentTable } from './incident-table.tsx';
import { IncidentListings } from './listings.tsx';
import { PeriodCharts } from './period-charts.tsx';
import { PostMortemView } from './post-mortem.tsx';

export default function BundleScreen() {
  const opened = useStore(openedBundle);
  useStore(timeZonePreference.store);
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] content-start gap-3.5 px-5 pt-4">
      <header className="flex items-center justify-between gap-3">
        <h1 className="text-xl font-semibold">Bundle{opened.kind === 'open' && ` of ${opened.bundle.outline.name}`}</h1>
        <OpenBundleButton />
      </header>
      {opened.kind === 'none' && <p className="text-dim">No bundle is open. Drop a bundle file on this window.</p>}
      {opened.kind === 'reading' && <p className="text-dim">Reading…</p>}
      {opened.kind === 'refused' && (
        <p role="alert" className="rounded-md bg-badwash px-3.5 py-2.5">
          {opened.why}
        </p>
      )}
      {opened.kind === 'open' && <Opened bundle={opened.bundle} />}
    </div>
  );
}

function Opened({ bundle }: { bundle: IncidentBundle }) {
  const { choice, incidentId } = useIncidentSelection();
  const explained = usePostMortemPeriod();
  const isHere = useRoute().screen === 'bundle' || location.hash === '';
  useEffect(() => {
    if (isHere && choice.kind !== 'fixed')
      location.replace(`${formatRoute({ screen: 'bundle' })}?${formatPeriodChoice(fixedPeriodChoice(bundle))}`);
  }, [isHere, choice, bundle]);
  const journal = useMemo(() => ({ entries: bundle.journal, missing: [] }), [bundle]);
  const activity = useMemo(() => ({ ...bundle, missing: [] }), [bundle]);
  if (choice.kind !== 'fixed') return null;
  const nearest = nearestExplanation(bundle, explained ?? choice);
  const charts = <PeriodCharts activity={activity} explanation={nearest} bundle={bundle} />;
  return (
    <>
      <About bundle={bundle} />
      {bundle.incidents.length > 0 && <IncidentTable incidents={bundle.incidents} bundle={bundle} />}
      {nearest ? (
        <PostMortemView
          explanation={nearest}
          failure={null}
          incident={bundle.incidents.find((one) => one.incidentId === incidentId)}
          cluster={bundle.outline.name}
          timeZone="UTC"
          members={bundle.outline.members}
          isOfBundle
        >
          {charts}
        </PostMortemView>
      ) : (
        charts
      )}
      <IncidentListings
        activity={activity}
        period={choice}
        journal={journal}
        beganAtUnixMs={nearest?.effect?.fromUnixMs}
        onNotesChanged={null}
      />
    </>
  );
}

function About({ bundle }: { bundle: IncidentBundle }) {
  return (
    <section aria-label="About the bundle" className="surface grid grid-cols-[minmax(0,1fr)] gap-1 px-3.5 py-2.5">
      <p className="text-dim">
        <b className="font-semibold text-text">Read-only.</b> This bundle covers{' '}
        <Link href={incidentPeriodUrl(bundle)}>
          {formatDateTime(bundle.fromUnixMs)} to {formatDateTime(bundle.toUnixMs)}
        </Link>{' '}
        and was created at {formatDateTime(bundle.madeAtUnixMs)}, {bundle.keyNames ? 'with' : 'without'} key names.
        {bundle.replaceAddresses && ' Addresses were replaced with placeholders.'}
      </p>
      {bundle.missing.length > 0 && (
        <Collapsible title={`Missing from the bundle (${bundle.missing.length})`}>
          <MissingBundleData texts={bundle.missing} />
        </Collapsible>
      )}
      <Collapsible title="Versions, pending changes, and each node's configuration, data directory report and event history">
        <div className="pl-4">
          {bundle.attachments.map((one) => (
            <Collapsible key={one.name} title={one.name}>
              <Attachment {...one} />
            </Collapsible>
          ))}
        </div>
      </Collapsible>
    </section>
  );
}

const SHOWN_CHARACTERS = 50_000;

function Attachment({ name, content }: IncidentBundle['attachments'][number]) {
  const text = useMemo(() => JSON.stringify(content ?? null, null, 2), [content]);
  return (
    <>
      <ScrollRegion label={name} className="mb-1.5 max-h-80 overflow-auto rounded-md bg-bg p-2">
        <pre className="font-mono text-xs">
          {text.slice(0, SHOWN_CHARACTERS)}
          {text.length > SHOWN_CHARACTERS && '\n… Save the file to see the rest.'}
        </pre>
      </ScrollRegion>
      <Button size="sm" onClick={() => saveFile(`${name.replaceAll(/\W+/g, '-')}.json`, text, 'application/json')}>
        Save
      </Button>
    </>
  );
}
