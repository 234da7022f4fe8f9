import type { CommandCompletions, OptionCompletion, CompletionWord } from './words.ts';

const quote = (text: string) => `'${text.replaceAll("'", `'\\''`)}'`;
const described = (words: readonly CompletionWord[]) =>
  `(${words.map(({ text, description }) => quote(`${text}:${description.replaceAll(':', '\\:')}`)).join(' ')})`;
const fleet = (kinds: string) => `compadd -- \${(f)"$(synod complete-names ${kinds} "$PREFIX" $words 2> /dev/null)"}`;

function offer(takes: OptionCompletion['takes']): string {
  if (takes === null || typeof takes === 'string') return takes === 'file' ? '_files' : ':';
  return 'kinds' in takes ? fleet(quote(takes.kinds)) : `compadd -- ${takes.join(' ')}`;
}

export function zshCompletion(places: readonly CommandCompletions[]): string {
  const below = places.slice(1).map(({ at }) => quote(at));
  const values = places.flatMap(({ at, options }) =>
    options.flatMap(({ text, takes }) =>
      takes === null ? [] : [`    (${quote(`${at} ${text}`)}) ${offer(takes)}; return ;;`],
    ),
  );
  const words = places.map(
    ({ at, commands, options, kinds, takesFile }) =>
      `    (${quote(at)}) commands=${described(commands)} options=${described(options)} kinds=${quote(kinds)}${takesFile ? ' files=yes' : ''} ;;`,
  );
  return `#compdef synod
# Completion of synod for zsh. In ~/.zshrc, after compinit: source <(synod completion zsh)
_synod() {
  local at word kinds files
  local -a commands options
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case "$at $word" in
    (${below.join('|')}) at="$at $word" ;;
    esac
  done
  case "$at \${words[CURRENT-1]}" in
${values.join('\n')}
  esac
  case "$at" in
${words.join('\n')}
  esac
  if [[ $PREFIX == -* ]]; then _describe -o option options
  elif (( $#commands )); then _describe command commands
  elif [[ -n $kinds ]]; then ${fleet('"$kinds"')}; [[ -z $files ]] || _files
  elif [[ -n $files ]]; then _files
  fi
}
if [[ \${funcstack[1]} == _synod ]]; then _synod; else compdef _synod synod; fi
`;
}
