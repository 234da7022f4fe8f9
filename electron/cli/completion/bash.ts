import type { CommandCompletions, OptionCompletion } from './words.ts';

const quote = (words: readonly string[]) => `'${words.join(' ')}'`;
const fleet = (kinds: string) =>
  `$(synod complete-names ${quote([kinds])} "$current" "\${COMP_WORDS[@]}" 2> /dev/null)`;

/** Uses the shell's own completion of file names, which quotes them correctly. */
const FILES = 'compopt -o default';

function valuesOf(takes: OptionCompletion['takes']): string {
  if (takes === null || typeof takes === 'string') return takes === 'file' ? `${FILES}; return` : 'return';
  return `words=${'kinds' in takes ? fleet(takes.kinds) : quote(takes)}`;
}

export function bashCompletion(places: readonly CommandCompletions[]): string {
  const below = places.slice(1).map(({ at }) => `'${at}'`);
  const values = places.flatMap(({ at, options }) =>
    options.flatMap(({ text, takes }) => (takes === null ? [] : [`    '${at} ${text}') ${valuesOf(takes)} ;;`])),
  );
  const words = places.map(({ at, commands, options, kinds, takesFile }) => {
    const texts = (list: readonly { text: string }[]) => quote(list.map(({ text }) => text));
    return `      '${at}') commands=${texts(commands)} options=${texts(options)} kinds=${quote([kinds])}${takesFile ? ' files=yes' : ''} ;;`;
  });
  return `# Completion of synod for bash. In ~/.bashrc: source <(synod completion bash)
_synod() {
  local at= i words= commands= options= kinds= files= current=\${COMP_WORDS[COMP_CWORD]}
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "$at \${COMP_WORDS[i]}" in
    ${below.join('|')}) at="$at \${COMP_WORDS[i]}" ;;
    esac
  done
  case "$at \${COMP_WORDS[COMP_CWORD-1]}" in
${values.join('\n')}
    *)
      case "$at" in
${words.join('\n')}
      esac
      case "$current" in
      -*) words=$options ;;
      *) words=$commands; [ -z "$kinds" ] || words=${fleet('$kinds').replace(`'$kinds'`, '"$kinds"')}
         [ -z "$files" ] || ${FILES} ;;
      esac ;;
  esac
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -F _synod synod
`;
}
