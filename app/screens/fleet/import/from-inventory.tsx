/** Asks for an Ansible inventory, and offers its hosts. */
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type InventoryHost,
  type InventoryRequest,
  inventoryRequestSchema,
} from '../../../../electron/contract/hosts/inventory.ts';
import { hasNewLabels } from '../../../../electron/shared/host-import.ts';
import { useHosts } from '../../../live/fleet.ts';
import { engineCalls } from '../../../state/calls.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextField } from '../../../ui/field.tsx';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { Form } from '../../../ui/form.tsx';
import { type HostSelectionProps, ImportableHosts } from './offered-hosts.tsx';

type Field = keyof InventoryRequest;

export function InventoryHostPicker(choosing: HostSelectionProps) {
  const [typed, setTyped] = useState<Partial<Record<Field, string>>>({});
  const [wasTried, setTried] = useState(false);
  const reading = useMutation(engineCalls.hosts.readInventory.mutationOptions());
  const filled = Object.entries(typed).flatMap(([name, text]) => (text.trim() === '' ? [] : [[name, text.trim()]]));
  const request = inventoryRequestSchema.safeParse({ path: '', ...Object.fromEntries(filled) });
  const problemOf = (name: Field) =>
    wasTried ? request.error?.issues.find(({ path }) => path[0] === name)?.message : null;
  const field = (name: Field) => ({
    value: typed[name] ?? '',
    problem: problemOf(name),
    onChange: (event: { target: { value: string } }) => {
      setTyped({ ...typed, [name]: event.target.value });
      // The inventory that was read no longer matches the fields.
      reading.reset();
      choosing.onChange([]);
    },
  });
  const others = Object.keys(typed).filter((name) => name !== 'path' && problemOf(name as Field));
  return (
    <>
      <Form
        isBusy={reading.isPending}
        className="grid gap-1"
        onSubmit={() => {
          setTried(true);
          choosing.onChange([]);
          if (request.success) reading.mutate(request.data);
        }}
      >
        <div className="flex items-start gap-3">
          <TextField
            label="Inventory"
            className="flex-1"
            placeholder="~/ansible/hosts.ini"
            hint="An INI or YAML file, or a directory of such files. Synod also reads the group_vars and host_vars next to the inventory."
            {...field('path')}
          />
          <Button needsEngine type="submit" className="mt-5" disabled={reading.isPending}>
            Read
          </Button>
        </div>
        <Collapsible
          title={`User, key, jump hosts, working directory and labels${others.length > 0 ? ' (invalid values)' : ''}`}
        >
          <div className="grid grid-cols-2 gap-3">
            <TextField label="User" placeholder="as in the inventory" {...field('user')} />
            <TextField label="Key file" placeholder="as in the inventory" {...field('keyFile')} />
            <TextField
              label="Jump hosts"
              placeholder="as in the inventory"
              hint="[user@]host[:port],… or “none”"
              {...field('via')}
            />
            <TextField
              label="Working directory"
              placeholder="the inventory's directory"
              hint="The directory where you run Ansible. Synod uses this directory to find key files and additional group_vars."
              {...field('workingFolder')}
            />
            <TextField
              label="Labels from variables"
              placeholder="site=site, rack=rack"
              hint="LABEL=VARIABLE,… such as site=datacenter"
              {...field('labelFrom')}
            />
          </div>
        </Collapsible>
      </Form>
      <FailureNote failure={reading.error} />
      {reading.isPending && <BusyIndicator>Reading the inventory…</BusyIndicator>}
      {reading.data && (
        <ImportableHosts
          label="Hosts in the inventory"
          whenEmpty="The inventory has no hosts to add."
          offer={reading.data}
          {...choosing}
        />
      )}
      {reading.data && <Relabel offered={reading.data.hosts} />}
    </>
  );
}

/** Offers the inventory's labels for hosts that are in the fleet already. */
function Relabel({ offered }: { offered: readonly InventoryHost[] }) {
  const changes = useHosts().flatMap((known) => {
    const host = offered.find(({ inFleetAs }) => inFleetAs === known.name);
    return host && hasNewLabels(host, known) ? [{ hostId: known.hostId, labels: host.login.labels ?? {} }] : [];
  });
  const relabel = useMutation({
    mutationFn: () => Promise.all(changes.map((one) => engineCalls.hosts.label.call(one))),
  });
  if (changes.length === 0) return null;
  return (
    <>
      <p className="flex items-center justify-between gap-3 text-dim">
        The labels of {pluralizeWithCommas(changes.length, 'host')} in Synod differ from the labels in the inventory.
        <Button needsEngine size="sm" disabled={relabel.isPending} onClick={() => relabel.mutate()}>
          Use inventory labels
        </Button>
      </p>
      <FailureNote failure={relabel.error} />
    </>
  );
}
