/** The dialogs that change the list of people. */
import { ROLES, type Role } from '../../../electron/contract/model/person.ts';
import { type PersonalLink, personNameSchema, type PersonView } from '../../../electron/contract/state/people.ts';
import { ChangeDialog } from '../../dialogs/change-dialog.tsx';
import { engineCalls, refreshQueries } from '../../state/calls.ts';
import { teamMember } from '../../state/person.ts';
import { CopyButton } from '../../ui/copy-button.tsx';
import { SelectField, TextField } from '../../ui/field.tsx';
import { MessageList } from '../../ui/message-list.tsx';
import { useForm } from '../../ui/use-form.ts';
import { formatDateTime } from '../../words/format.ts';
import { NOTHING_TO_CHANGE } from '../../words/obstacles.ts';

interface PersonDialogProps {
  readonly person: PersonView;
  readonly onClose: () => void;
}

const roleMeanings: Record<Role, string> = {
  viewer: 'Sees the status, charts, hosts, incidents, drill reports and the audit log, but no keys or secrets.',
  operator: 'Also reads keys, silences alerts, fails over, restarts nodes, reboots hosts and runs drills.',
  admin: "Does everything, including running any command as the console's account.",
};
const roleOptions = ROLES.map((value) => ({ value, label: value }));

const relist = () => refreshQueries(engineCalls.people.list);
const isSelf = ({ name }: PersonView) => name === teamMember()?.name;

/** `person`: somebody who has their role from a group. */
export function AddPersonDialog({ person, onClose }: { person: PersonView | undefined; onClose: () => void }) {
  const form = useForm({ name: person?.name ?? '', role: person?.role ?? 'viewer' }, ({ name, role }, reject) => {
    if (name === '') return null;
    const parsed = personNameSchema.safeParse(name);
    return parsed.success ? { name: parsed.data, role } : reject('name', parsed.error.issues[0]?.message);
  });
  return (
    <ChangeDialog
      onClose={onClose}
      title="Add a person"
      verb="Add"
      terms={{ asksWhy: true, runsOnEnter: true }}
      order={form.order}
      run={(order, { why }) => engineCalls.people.add.call({ ...order, why }).finally(relist)}
      result={{ render: (link) => <PersonalLinkView link={link} /> }}
    >
      <TextField label="Name" hint="For single sign-on, enter the e-mail address." {...form.field('name')} />
      <SelectField label="Role" hint={roleMeanings[form.values.role]} options={roleOptions} {...form.field('role')} />
    </ChangeDialog>
  );
}

export function NewLinkDialog({ person: { name }, onClose }: PersonDialogProps) {
  return (
    <ChangeDialog
      onClose={onClose}
      title={`New link for ${name}`}
      description="The link signs in one more browser. Other links and browsers keep working."
      verb="Make the link"
      terms={{ asksWhy: true }}
      order={{ name }}
      run={(order, { why }) => engineCalls.people.link.call({ ...order, why }).finally(relist)}
      result={{ render: (link) => <PersonalLinkView link={link} /> }}
    />
  );
}

export function SetRoleDialog({ person, onClose }: PersonDialogProps) {
  const form = useForm({ role: person.role });
  const { role } = form.values;
  return (
    <ChangeDialog
      onClose={onClose}
      title={`Set the role of ${person.name}`}
      description="The role also changes in open browsers."
      verb="Set the role"
      terms={{ asksWhy: true, obstacle: role === person.role && NOTHING_TO_CHANGE }}
      order={{ name: person.name, role }}
      run={(order, { why }) => engineCalls.people.setRole.call({ ...order, why }).finally(relist)}
    >
      <SelectField label="Role" hint={roleMeanings[role]} options={roleOptions} {...form.field('role')} />
      {isSelf(person) && role !== person.role && <SelfWarning />}
    </ChangeDialog>
  );
}

export function RemovePersonDialog({ person, onClose }: PersonDialogProps) {
  return (
    <ChangeDialog
      onClose={onClose}
      title={`Remove ${person.name}`}
      description="Their sessions, links and terminals end, and no group admits this name again. Operations that they began continue."
      verb="Remove"
      variant="dangerSolid"
      terms={{ asksWhy: true }}
      order={{ name: person.name }}
      run={(order, { why }) => engineCalls.people.remove.call({ ...order, why }).finally(relist)}
    >
      {isSelf(person) && <SelfWarning />}
    </ChangeDialog>
  );
}

function SelfWarning() {
  const text = "This is you. Only another admin, or the console's account on the command line, can undo this.";
  return <MessageList tone="warning" items={[text]} />;
}

function PersonalLinkView({ link: { name, role, url, expiresAtUnixMs } }: { link: PersonalLink }) {
  const address = new URL(url, location.href).href;
  return (
    <>
      <p>
        This link signs in one browser as {name} ({role}), until {formatDateTime(expiresAtUnixMs)}. Send it privately.
        It is not shown again.
      </p>
      <div className="flex items-center gap-2 rounded-md border border-line bg-bg p-2.5">
        <code className="min-w-0 flex-1 font-mono text-xs wrap-anywhere select-all" data-testid="personal-link">
          {address}
        </code>
        <CopyButton text={address} label="Copy the link" />
      </div>
    </>
  );
}
