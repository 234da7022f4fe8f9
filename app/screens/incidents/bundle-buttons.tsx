/** Buttons that save the shown period as a bundle, and that open one. */
import { Download, FolderOpen } from 'lucide-react';
import { useRef, useState } from 'react';
import { formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterPeriod } from '../../../electron/contract/incidents/incidents.ts';
import { ChangeDialog } from '../../dialogs/change-dialog.tsx';
import { navigateToBundle } from '../../live/bundle.ts';
import { engineCalls } from '../../state/calls.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { CheckboxField } from '../../ui/check-field.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { useForm } from '../../ui/use-form.ts';
import { formatDateTime } from '../../words/format.ts';

export function OpenBundleButton() {
  const chooser = useRef<HTMLInputElement>(null);
  return (
    <>
      <Button onClick={() => chooser.current?.click()}>
        <FolderOpen aria-hidden className="size-4" /> Open a bundle
      </Button>
      <input
        ref={chooser}
        type="file"
        hidden
        onChange={({ target }) => {
          navigateToBundle(target.files?.[0]);
          target.value = '';
        }}
      />
    </>
  );
}

export function ExportBundleButton({ period, name }: { period: ClusterPeriod; name: string }) {
  const [open, setOpen] = useState(false);
  const form = useForm({ keyNames: false, replaceAddresses: false });
  return (
    <>
      <Button needs="bundles.export" onClick={() => setOpen(true)}>
        <Download aria-hidden className="size-4" /> Export a bundle
      </Button>
      {open && (
        <ChangeDialog
          onClose={() => setOpen(false)}
          title="Export a bundle"
          description={`Saves ${formatDuration(period.toUnixMs - period.fromUnixMs)} of diagnostic data for ${name}, starting at ${formatDateTime(period.fromUnixMs)}. You can open the file on any computer with Synod.`}
          verb="Save the bundle"
          order={{ ...period, ...form.values }}
          run={async (order) => {
            const { base64, missing } = await engineCalls.bundles.export.call(order);
            const time = new Date(order.fromUnixMs).toISOString().slice(0, 19).replaceAll(':', '');
            const bytes = Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0));
            saveFile(`${name}-${time}.incident`, bytes, 'application/octet-stream');
            return missing;
          }}
          running={{ progress: <BusyIndicator>Collecting from the hosts…</BusyIndicator> }}
          result={{
            render: (missing) => (
              <>
                <output>
                  The bundle was created.{' '}
                  {missing.length === 0 ? 'Nothing is missing.' : 'The following data is missing:'}
                </output>
                <MissingBundleData texts={missing} />
              </>
            ),
          }}
        >
          <p className="text-dim">
            The bundle contains metrics, flight records (each node's own event history), logs, operators' actions and
            notes, pending changes to the cluster, node configuration files and a report on each data directory. Private
            keys, tokens, passwords and stored values are excluded.
          </p>
          <CheckboxField
            label="Include key names"
            hint="Includes the names of database keys that operators changed through Synod, and the key prefixes that clients used."
            {...form.check('keyNames')}
          />
          <CheckboxField
            label="Replace addresses"
            hint="Addresses and names of machines become address-1, address-2, …"
            {...form.check('replaceAddresses')}
          />
        </ChangeDialog>
      )}
    </>
  );
}

export function MissingBundleData({ texts }: { texts: readonly string[] }) {
  return (
    <ul className="rounded-md bg-warnwash px-2.5 py-1.5 text-xs [overflow-wrap:anywhere] empty:hidden">
      {[...new Set(texts)].map((text) => (
        <li key={text}>{text}</li>
      ))}
    </ul>
  );
}
