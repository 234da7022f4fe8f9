/** Adds hosts one after the other: the login, then the host key. A mistake is corrected in the form where it was typed. */
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import { applyLabelsChange, parseLabelList } from '../../../electron/contract/model/labels.ts';
import type { HostView, NewHost as Login } from '../../../electron/contract/model/model.ts';
import { ChangeDialog } from '../../dialogs/change-dialog.tsx';
import { AddedHostStatus } from '../../dialogs/hosts/host-answer.tsx';
import { HostLabelsField } from '../../dialogs/hosts/labels-field.tsx';
import { HostLoginFields } from '../../dialogs/hosts/login-fields.tsx';
import { blankHostLoginForm, blankHostNetworkForm, newHostFromForm } from '../../dialogs/hosts/login-form.ts';
import { useHosts } from '../../live/fleet.ts';
import { engineCalls } from '../../state/calls.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { useForm } from '../../ui/use-form.ts';
import { loginProblemOf } from '../../words/login-problem.ts';
import { freeHostIds, DEFAULT_HOST_COUNT } from './host-choice.tsx';

export function AddHostDialog(props: {
  onClose: () => void;
  onImport: () => void;
  onCheck: (hostIds: string[]) => void;
}) {
  const hosts = useHosts();
  const form = useForm({ ...blankHostLoginForm, labels: '' }, (values, reject) => {
    const [login, labels] = [newHostFromForm(values, reject), parseLabelList(values.labels)];
    return login === null || typeof labels === 'string'
      ? null
      : { ...login, labels: applyLabelsChange(undefined, labels) };
  });
  const [isEditing, setEditing] = useState(true);
  /** The host from the last attempt. It is in the fleet, whether or not the login worked. */
  const [tried, setTried] = useState<HostView | null>(null);
  const takeBack = async () => {
    if (tried === null) return;
    await engineCalls.hosts.remove.call({ hostId: tried.hostId, confirmName: tried.name });
    setTried(null);
  };
  const add = async (login: Login) => {
    await takeBack();
    const added = await engineCalls.hosts.add.call(login);
    setTried(added);
    setEditing(needsCorrection(added));
    return added;
  };
  const cancel = useMutation({ mutationFn: takeBack, onSettled: props.onClose });
  const host = hosts.find(({ hostId }) => hostId === tried?.hostId) ?? tried;
  const failure = tried !== null && needsCorrection(tried) ? tried.reachability.failure : null;
  const isKeyWrong = failure?.kind === 'keyFileUnreadable' && form.values.auth === 'key';
  const free = freeHostIds(hosts);
  const another = () => {
    setTried(null);
    // The next host may be in another rack, and a wrong label is worse than none.
    form.set({ ...blankHostNetworkForm, name: '', address: '', labels: '' });
  };
  const isAdded = host?.reachability.state === 'reachable';
  const isEnough = free.length >= DEFAULT_HOST_COUNT;
  return (
    <ChangeDialog
      onClose={isEditing ? () => cancel.mutate() : props.onClose}
      terms={{ closeLabel: isEditing ? 'Cancel' : isAdded ? 'Done' : 'Finish later', runsOnEnter: true }}
      title="Add a host"
      description="Synod only logs in and reads system information. Nothing is changed on the host."
      verb="Connect"
      formButton={
        tried === null
          ? { label: 'Import hosts…', variant: 'ghost', onClick: props.onImport }
          : { label: `Keep ${tried.name} as it is`, variant: 'ghost', onClick: props.onClose }
      }
      order={form.order}
      run={add}
      running={{ progress: <BusyIndicator>Connecting…</BusyIndicator> }}
      result={{
        isDone: (added) => !needsCorrection(added),
        render: (added) => <AddedHostStatus host={host ?? added} />,
        buttons: (_, { startOver }) => {
          const edit = () => {
            if (isAdded) another();
            setEditing(true);
            startOver();
          };
          if (!isAdded) return [{ label: 'Change the login', isAside: true, onClick: edit }];
          return [
            { label: 'Add another host', variant: isEnough ? 'plain' : 'primary', onClick: edit },
            {
              label: `Check ${pluralizeWithCommas(free.length, 'host')}`,
              variant: isEnough ? 'primary' : 'plain',
              onClick: () => props.onCheck(free),
            },
          ];
        },
      }}
    >
      {/* The field already shows a key error. Repeat it only if there is a remedy besides choosing another file. */}
      <FailureNote failure={isKeyWrong && failure.remedies?.length === 1 ? null : failure} />
      <HostLoginFields form={form} keyProblem={isKeyWrong ? failure.message : undefined} />
      <HostLabelsField text={form.values.labels} onChange={(labels) => form.set({ labels })} />
    </ChangeDialog>
  );
}

/** Whether the operator must correct the address or login, because a password or other answer cannot help. */
function needsCorrection({ reachability: { state, failure } }: HostView): boolean {
  return state === 'unreachable' || (state === 'authFailed' && !loginProblemOf(failure).takesSecret);
}
