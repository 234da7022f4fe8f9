/** All operations of all consoles: who, when, why, on what, and with which result. */
import { keepPreviousData, useMutation, useQuery } from '@tanstack/react-query';
import { Download } from 'lucide-react';
import { useState } from 'react';
import { auditCsv, auditJson } from '../../dialogs/audit/audit-files.ts';
import { AuditTable } from '../../dialogs/audit/audit-table.tsx';
import { fleetStore } from '../../live/fleet.ts';
import { useOperations } from '../../live/operations.ts';
import { useQuerySettings } from '../../route/router.ts';
import { engineCalls, refetchOnChange } from '../../state/calls.ts';
import { engineNow } from '../../state/clock.ts';
import { useStore } from '../../state/store.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { FilterField } from '../../ui/filter-field.tsx';
import { Menu, MenuItem } from '../../ui/menu.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { SegmentedControl } from '../../ui/segmented.tsx';
import {
  type AuditFilterQuery,
  type AuditFilterValues,
  auditFilterIn,
  parseAuditFilter,
  settingsOfAuditFilter,
} from './audit-filter.ts';

const PAGE = 100;
/** The engine sends no notification for the operations of other consoles. */
const REFRESH_MS = 5000;
const emptyAuditFilter: AuditFilterValues = { search: '', cluster: null, result: null, who: '', from: '', to: '' };

const results = [
  { value: 'any', label: 'All' },
  { value: 'succeeded', label: 'Succeeded' },
  { value: 'failed', label: 'Failed' },
  { value: 'unknown', label: 'Unknown' },
] as const;

export function AuditScreen() {
  // A time such as "-1h" counts from when the filter was changed, so that the query stays the same between renders.
  const [atUnixMs, setChangedAt] = useState(engineNow);
  const [settings, replaceSettings] = useQuerySettings();
  const wanted = auditFilterIn(settings);
  const setWanted = (next: AuditFilterValues) => {
    replaceSettings(settingsOfAuditFilter(next));
    setChangedAt(engineNow());
  };
  const { query, problem } = parseAuditFilter(wanted, atUnixMs);
  const [limit, setLimit] = useState(PAGE);
  const occasion = useOperations().map(({ operationId, endedAtUnixMs }) => `${operationId} ${endedAtUnixMs}`);
  const entries = engineCalls.audit.list.queryOptions({
    input: { ...query, limit, isFromCopy: true },
    placeholderData: keepPreviousData,
    refetchInterval: REFRESH_MS,
  });
  const { data: last = null, error: failure } = useQuery(refetchOnChange(occasion.join(), entries));
  const isNarrowed = Object.values(wanted).some(Boolean);
  return (
    <div className="grid content-start gap-4 px-5 pt-4 pb-8">
      <header className="flex items-start gap-4">
        <h1 className="text-xl font-semibold">Audit</h1>
        <div className="ml-auto">
          <ExportMenu query={query} obstacle={problem} />
        </div>
      </header>
      <AuditFilter
        wanted={wanted}
        onChange={(next) => {
          setWanted(next);
          setLimit(PAGE);
        }}
      />
      {problem && (
        <p role="alert" className="text-bad">
          {problem}
        </p>
      )}
      <FailureNote failure={failure} />
      {last?.map(
        ({ operationId, gap }) =>
          gap && (
            <p key={operationId} role="note" className="text-sm text-warn">
              {gap}
            </p>
          ),
      )}
      {last === null && failure === null && (
        <BusyIndicator className="justify-center py-10">Loading the audit log…</BusyIndicator>
      )}
      {last?.length === 0 && (
        <div className="py-10 text-center text-dim">
          {isNarrowed ? 'No entry matches the filter.' : 'There are no entries yet.'}
          {isNarrowed && (
            <Button size="sm" className="ml-3" onClick={() => setWanted(emptyAuditFilter)}>
              Clear the filter
            </Button>
          )}
        </div>
      )}
      {last !== null && last.length > 0 && (
        <section aria-label="Audit entries" className="surface px-3.5 py-2" data-testid="audit-table">
          <AuditTable entries={last} withTarget />
          {last.length === limit && (
            <Button variant="ghost" size="sm" className="-ml-2" onClick={() => setLimit(limit + PAGE)}>
              Show older entries
            </Button>
          )}
        </section>
      )}
    </div>
  );
}

/** The export contains at most this many entries, the newest. `synod audit` has no such limit. */
const MAX_ENTRIES = 10_000;

const formats = {
  csv: { type: 'text/csv', write: auditCsv },
  json: { type: 'application/json', write: auditJson },
};

/** Exports the filtered entries as a file. */
function ExportMenu({ query, obstacle }: { query: AuditFilterQuery; obstacle: string | undefined }) {
  const { error, mutate: save } = useMutation({
    mutationFn: async (format: keyof typeof formats) => {
      const entries = await engineCalls.audit.list.call({ ...query, limit: MAX_ENTRIES });
      const { type, write } = formats[format];
      saveFile(`synod-audit-${new Date().toISOString().slice(0, 10)}.${format}`, write(entries), type);
    },
  });
  return (
    <>
      <Menu
        trigger={
          <Button needsEngine obstacle={obstacle}>
            <Download aria-hidden className="size-4" /> Export
          </Button>
        }
      >
        <MenuItem onClick={() => save('csv')}>CSV, for a spreadsheet</MenuItem>
        <MenuItem onClick={() => save('json')}>JSON, with every step and command</MenuItem>
      </Menu>
      <FailureNote failure={error} className="mt-2" />
    </>
  );
}

const TIME_FORMS = 'For example, 14:02, yesterday 14:02, 2026-01-31 14:02 UTC or -1h30m';

function AuditFilter({
  wanted,
  onChange,
}: {
  wanted: AuditFilterValues;
  onChange: (wanted: AuditFilterValues) => void;
}) {
  const present = useStore(fleetStore)?.clusters.map(({ name }) => name) ?? [];
  const { data: logged = [] } = useQuery(refetchOnChange(present.join(), engineCalls.audit.clusters.queryOptions()));
  const field = (name: 'who' | 'from' | 'to', label: string, title: string) => (
    <input
      aria-label={label}
      placeholder={label}
      title={title}
      maxLength={300}
      autoComplete="off"
      spellCheck={false}
      className="h-8 w-28 rounded-md border border-edge bg-bg px-2 text-sm placeholder:text-faint"
      value={wanted[name]}
      onChange={(event) => onChange({ ...wanted, [name]: event.target.value })}
    />
  );
  return (
    <search className="flex flex-wrap items-center gap-2">
      <FilterField
        label="Search names, commands…"
        placeholder="Names, commands…"
        className="max-w-96 flex-1 basis-52"
        value={wanted.search}
        onChange={(event) => onChange({ ...wanted, search: event.target.value })}
      />
      <select
        aria-label="Cluster"
        className="h-8 rounded-md border border-edge bg-bg px-2 text-sm"
        value={wanted.cluster ?? ''}
        onChange={(event) => onChange({ ...wanted, cluster: event.target.value || null })}
      >
        <option value="">All clusters and hosts</option>
        {[...new Set([...present, ...logged])].map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
      {field('who', 'Person', 'The whole name, or its part before the @')}
      {field('from', 'From time', TIME_FORMS)}
      {field('to', 'To time', TIME_FORMS)}
      <SegmentedControl
        label="Result"
        value={wanted.result ?? 'any'}
        options={results}
        onChange={(result) => onChange({ ...wanted, result: result === 'any' ? null : result })}
      />
    </search>
  );
}
