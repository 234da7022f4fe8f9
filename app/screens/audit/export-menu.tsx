import { Download } from 'lucide-react';
import { auditCsv, auditJson } from '../../actions/audit/audit-files.ts';
import { listAudit } from '../../actions/audit/use-audit.ts';
import { useAsking } from '../../live/use-asking.ts';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { Menu, MenuItem } from '../../ui/menu.tsx';
import { saveFile } from '../../ui/save-file.ts';
import type { AuditWanted } from './audit-filter.tsx';

/** The export contains at most this many entries, the newest. `synod audit` has no such limit. */
const MOST = 10_000;

const formats = {
  csv: { type: 'text/csv', write: auditCsv },
  json: { type: 'application/json', write: auditJson },
};

/** Exports the filtered entries as a file. */
export function ExportMenu({ wanted }: { wanted: AuditWanted }) {
  const { failure, ask } = useAsking();
  const save = (format: keyof typeof formats) =>
    ask(async () => {
      const entries = await listAudit({ ...wanted, limit: MOST });
      const { type, write } = formats[format];
      saveFile(`synod-audit-${new Date().toISOString().slice(0, 10)}.${format}`, write(entries), type);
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
        <MenuItem onClick={() => void save('csv')}>CSV, for a spreadsheet</MenuItem>
        <MenuItem onClick={() => void save('json')}>JSON, with every step and command</MenuItem>
      </Menu>
      {failure !== null && <FailureNote failure={failure} className="mt-2" />}
    </>
  );
}
