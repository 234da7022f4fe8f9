import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { joinLocalPath } from '../../../../electron/shared/local-paths.ts';
import { FolderBrowser, useFolderBrowser } from '../../../dialogs/backup/folder-view.tsx';
import { AgeRecipientsField, parseAgeRecipients } from '../../../dialogs/backup/recipients-field.tsx';
import { useVerifiedBackup, VerifiedBackupView } from '../../../dialogs/backup/verified-view.tsx';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import { engineCalls } from '../../../state/calls.ts';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { SelectField, TextField } from '../../../ui/field.tsx';
import { useForm } from '../../../ui/use-form.ts';
import { formatDateTime } from '../../../words/format.ts';

/** `generations`: the dialog saves one of these set-aside generations instead of the current data. */
export function BackupDialog(props: { cluster: ClusterView; generations?: number[]; onClose: () => void }) {
  const { cluster, generations, onClose } = props;
  const folder = useFolderBrowser();
  const form = useForm(() => ({
    named: fileNameFor(cluster.name),
    force: false,
    from: String(generations?.[0] ?? ''),
    keys: '',
    isPlain: false,
  }));
  const { named, force, from, keys, isPlain } = form.trimmed;
  const hasClusterKeys = cluster.backups.settings.recipients !== undefined;
  // undefined: the engine uses the cluster's keys, which may be newer than this view.
  const recipients = isPlain ? [] : keys === '' ? undefined : parseAgeRecipients(keys);
  const isEncrypted = recipients === undefined ? hasClusterKeys : recipients?.length !== 0;
  const file = isEncrypted && named.endsWith('.backup') ? `${named}.age` : named;
  const { clusterId, name } = cluster;
  const at = folder.shown?.folder ?? null;
  const isThere = folder.shown?.backups.some((backup) => backup.name === file) === true;
  const problem =
    /^[^/\0]{1,200}$/.test(file) && !file.startsWith('.')
      ? null
      : 'enter a file name without "/"; choose the directory above';
  const path = at === null || problem !== null ? null : joinLocalPath(at, file);
  const content = generations ? { generation: Number(from) } : { asKnownBy: from || null };
  return (
    <ChangeDialog
      onClose={onClose}
      title={generations ? `Back up ${name} as it was before a restore or recovery` : `Back up ${name}`}
      description={`${generations ? 'Synod downloads the replaced data from the hosts' : 'Synod downloads the backup from one node'} while the cluster keeps running.`}
      verb="Back up"
      terms={{ asksWhy: true, runsOnEnter: true, obstacle: isThere && !force && 'A file of this name exists.' }}
      order={path === null || recipients === null ? null : { clusterId, path, force, recipients, ...content }}
      run={(order, { why }) => engineCalls.backups.take.call({ ...order, why })}
      result={{ render: () => path !== null && !isEncrypted && <Proof path={path} /> }}
    >
      <FolderBrowser folder={folder} />
      <TextField
        label="File"
        hint={
          file === named
            ? 'The file permissions allow only you to read it. Keep the .backup extension so that the restore dialog lists the file.'
            : `The backup is saved as ${file}.`
        }
        {...form.field('named')}
        problem={problem}
      />
      {isThere && <CheckboxField label={`Replace the existing ${file}`} {...form.check('force')} />}
      <SelectField
        label="Content"
        options={
          generations?.map((one) => ({ value: String(one), label: `Generation ${one}` })) ?? [
            { value: '', label: 'All acknowledged writes' },
            ...cluster.nodes.map((node) => ({
              value: node.nodeId,
              label: `Local data of ${node.name}: needs no quorum, may lack the latest writes`,
            })),
          ]
        }
        {...form.field('from')}
      />
      {!isPlain && (
        <AgeRecipientsField {...form.field('keys')} {...(hasClusterKeys && { placeholder: `the keys of ${name}` })} />
      )}
      {hasClusterKeys && <CheckboxField label="Save this backup without encryption" {...form.check('isPlain')} />}
    </ChangeDialog>
  );
}

/** Verifies the new backup by reading it from the disk. */
function Proof({ path }: { path: string }) {
  return <VerifiedBackupView verified={useVerifiedBackup(path)} />;
}

/** "orders-2026-11-26-1421.backup". */
function fileNameFor(name: string): string {
  return `${name}-${formatDateTime(Date.now()).slice(0, 16).replace(' ', '-').replace(':', '')}.backup`;
}
