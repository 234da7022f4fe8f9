/** All operations of all consoles: who, when, why, on what, and with which result. */
import { useMutation } from '@tanstack/react-query';
import { Download } from 'lucide-react';
import { useState } from 'react';
import { auditCsv, auditJson } from '../../actions/audit/audit-files.ts';
import { AuditTable } from '../../actions/audit/audit-table.tsx';
import { useAudit } from '../../actions/audit/use-audit.ts';
import { calls } from '../../state/calls.ts';
import { Busy } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { Menu, MenuItem } from '../../ui/menu.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { AuditFilter, type AuditWanted, everything } from './audit-filter.tsx';

const PAGE = 100;

export function AuditScreen() {
  const [wanted, setWanted] = useState<AuditWanted>(everything);
  const [limit, setLimit] = useState(PAGE);
  const { data: last = null, error: failure } = useAudit({ ...wanted, limit });
  const isNarrowed = wanted.search !== '' || wanted.cluster !== null || wanted.result !== null;
  return (
    <div className="grid content-start gap-4 px-5 pt-4 pb-8">
      <header className="flex items-start gap-4">
        <h1 className="text-xl font-semibold">Audit</h1>
        <div className="ml-auto">
          <ExportMenu wanted={wanted} />
        </div>
      </header>
      <AuditFilter
        wanted={wanted}
        onChange={(next) => {
          setWanted(next);
          setLimit(PAGE);
        }}
      />
      <FailureNote failure={failure} />
      {last === null && failure === null && <Busy className="justify-center py-10">Loading the audit log…</Busy>}
      {last?.length === 0 && (
        <div className="py-10 text-center text-dim">
          {isNarrowed ? 'No entry matches the filter.' : 'There are no entries yet.'}
          {isNarrowed && (
            <Button size="sm" className="ml-3" onClick={() => setWanted(everything)}>
              {' '}
              Clear the filter{' '}
            </Button>
          )}
        </div>
      )}
      {last !== null && last.length > 0 && (
        <section aria-label="Audit entries" className="surface px-3.5 py-2" data-testid="audit-table">
          <AuditTable entries={last} withTarget />
          {last.length === limit && (
            <Button look="ghost" size="sm" className="-ml-2" onClick={() => setLimit(limit + PAGE)}>
              Show older entries
            </Button>
          )}
        </section>
      )}
    </div>
  );
}

/** The export contains at most this many entries, the newest. `synod audit` has no such limit. */
const MOST = 10_000;

const formats = {
  csv: { type: 'text/csv', write: auditCsv },
  json: { type: 'application/json', write: auditJson },
};

/** Exports the filtered entries as a file. */
function ExportMenu({ wanted }: { wanted: AuditWanted }) {
  const { error, mutate: save } = useMutation({
    mutationFn: async (format: keyof typeof formats) => {
      const entries = await calls.audit.list.call({ ...wanted, limit: MOST });
      const { type, write } = formats[format];
      saveFile(`synod-audit-${new Date().toISOString().slice(0, 10)}.${format}`, write(entries), type);
    },
  });
  return (
    <>
      <Menu
        trigger={
          <Button needsEngine>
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
