import type { CommandCompletions, OptionCompletion } from './words.ts';

const quote = (text: string) => `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;
const fleet = (kinds: string) =>
  quote(`(synod complete-names ${quote(kinds)} (commandline -ct) (commandline -opc) 2> /dev/null)`);

export function fishCompletion(places: readonly CommandCompletions[]): string {
  const lines = places.flatMap(({ at, commands, options, kinds, takesFile }) => {
    const here = `complete -c synod -n ${quote(`__synod_at ${quote(at)}`)}`;
    return [
      ...(takesFile ? [`${here} -F`] : []),
      ...(kinds === '' ? [] : [`${here} -a ${fleet(kinds)}`]),
      ...commands.map(({ text, description }) => `${here} -a ${text} -d ${quote(description)}`),
      ...options.map(
        (option) => `${here} -l ${option.text.slice(2)}${valueOf(option)} -d ${quote(option.description)}`,
      ),
    ];
  });
  return `# Completion of synod for fish: synod completion fish > ~/.config/fish/completions/synod.fish
function __synod_at
  set -l at ''
  for word in (commandline -opc)[2..]
    if contains -- "$at $word" ${places
      .slice(1)
      .map(({ at }) => quote(at))
      .join(' ')}
      set at "$at $word"
    end
  end
  test "$at" = "$argv[1]"
end
complete -c synod -f
${lines.join('\n')}
`;
}

function valueOf({ takes }: OptionCompletion): string {
  if (takes === null) return '';
  if (typeof takes === 'string') return takes === 'file' ? ' -r -F' : ' -x';
  return ` -x -a ${'kinds' in takes ? fleet(takes.kinds) : quote(takes.join(' '))}`;
}
