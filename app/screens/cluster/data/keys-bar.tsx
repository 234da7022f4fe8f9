/** Selects which keys are shown: prefix, search, folder delimiter and revision. */
import { Plus } from 'lucide-react';
import { useState } from 'react';
import { Button } from '../../../ui/button.tsx';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { SelectField, TextField } from '../../../ui/field.tsx';
import { keyDelimiters } from './folders.ts';
import { keyInputProblem } from './key-problem.ts';
import type { KeySearchInput } from './use-keys.ts';

const EVERY_KEY = 'none';

/** An empty field and 0 mean the latest revision, as in etcd. Revisions are displayed with commas. */
const REVISION = /^\s*(\d,?){0,15}\s*$/;

export function KeysToolbar(props: {
  prefix: string;
  search: KeySearchInput;
  delimiter: string | null;
  mayChange: boolean;
  onPrefix: (prefix: string) => void;
  onSearch: (search: KeySearchInput) => void;
  onDelimiter: (delimiter: string | null) => void;
  onRevision: (revision: number | null) => void;
  onNew: () => void;
}) {
  const { search, onSearch } = props;
  const [revision, setRevision] = useState('');
  return (
    <div className="flex items-start gap-3">
      <TextField
        type="search"
        data-filter
        label="Keys that start with"
        placeholder="all keys; press / to filter"
        className="flex-1 [&>input]:font-mono"
        problem={keyInputProblem(props.prefix)}
        data-testid="key-prefix"
        value={props.prefix}
        onChange={(event) => props.onPrefix(event.target.value)}
      />
      <TextField
        type="search"
        label="and contain"
        placeholder="search at any depth"
        className="flex-1 [&>input]:font-mono"
        problem={keyInputProblem(search.text)}
        data-testid="key-search"
        value={search.text}
        onChange={(event) => onSearch({ ...search, text: event.target.value })}
      />
      <div className="grid shrink-0 gap-1.5 pt-2">
        <CheckboxField
          label="Search values too"
          checked={search.inValues}
          onChange={(inValues) => onSearch({ ...search, inValues })}
        />
        <CheckboxField
          label="Deleted keys"
          checked={search.deleted}
          onChange={(deleted) => onSearch({ ...search, deleted })}
        />
      </div>
      <SelectField
        label="Delimiter"
        className="w-28"
        value={props.delimiter ?? EVERY_KEY}
        options={[...keyDelimiters.map((each) => ({ value: each, label: each })), { value: EVERY_KEY, label: 'none' }]}
        onChange={({ target }) => props.onDelimiter(target.value === EVERY_KEY ? null : target.value)}
      />
      <TextField
        label="At revision"
        placeholder="now"
        inputMode="numeric"
        className="w-24"
        problem={REVISION.test(revision) ? null : 'not a revision'}
        value={revision}
        onChange={({ target: { value } }) => {
          setRevision(value);
          if (REVISION.test(value)) props.onRevision(Number(value.replaceAll(',', '')) || null);
        }}
      />
      <Button
        needs="keys.put"
        className="mt-[19px]"
        writes="data"
        disabled={!props.mayChange}
        data-testid="key-new"
        onClick={props.onNew}
      >
        <Plus aria-hidden className="size-4" /> New key
      </Button>
    </div>
  );
}
