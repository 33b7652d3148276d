// Generates the shell completion script from the parser. The script is static, so a Tab starts no process.
import type { Command, Option } from 'commander';
import { findInputDefinition } from '../../config/inputs/inputs.ts';

export const COMPLETION_SHELLS = ['bash', 'zsh'] as const;

const listFlagNames = ({ short, long }: Option): readonly string[] =>
  [short, long].filter((name) => name !== undefined);

/** A secret's own flag is left out, because it would show the secret in the process list. */
const listCompletedFlags = (options: readonly Option[]): readonly string[] =>
  options.flatMap((option) => {
    const hasSaferFlag = findInputDefinition(option.name())?.secret === true && option.hidden;
    return hasSaferFlag ? [] : (option.long ?? []);
  });

const listChoices = (option: Option): readonly string[] =>
  option.argChoices ?? findInputDefinition(option.name())?.allowed ?? [];

/** Each shell's function sets `previous`, `current` and `before`, and then offers `candidates`, or else files. */
const buildCandidateLines = (root: Command): string => {
  const commandNames = root.commands.map((command) => command.name());
  const valueOptions = [root, ...root.commands].flatMap(({ options }) => options).filter(({ required }) => required);
  const valueFlags = [...new Set(valueOptions.flatMap(listFlagNames))].join('|');
  const choiceCases = valueOptions
    .filter((option) => listChoices(option).length > 0)
    .map((option) => `    ${listFlagNames(option).join('|')}) candidates='${listChoices(option).join(' ')}' ;;`);
  const commandCases = root.commands.flatMap((command) => {
    const flags = ['--help', ...listCompletedFlags([...root.options, ...command.options])];
    const choices = command.registeredArguments[0]?.argChoices;
    const cases = [`      ${command.name()}:-*) candidates='${flags.join(' ')}' ;;`];
    if (choices !== undefined) cases.push(`      ${command.name()}:*) candidates='${choices.join(' ')}' ;;`);
    return cases;
  });
  return `  local word subcommand= candidates= is_value=
  for word in "\${before[@]}"; do
    if [[ -n $is_value ]]; then
      [[ $word == '=' ]] || is_value=
      continue
    fi
    case $word in
      ${valueFlags}) is_value=1 ;;
      ${commandNames.join('|')}) subcommand=$word; break ;;
    esac
  done
  case $previous in
${[...new Set(choiceCases)].join('\n')}
    ${valueFlags}) ;;
    *) case $subcommand:$current in
${commandCases.join('\n')}
      :-*) candidates='--help ${listCompletedFlags(root.options).join(' ')}' ;;
      :*) candidates='${commandNames.join(' ')} help' ;;
    esac ;;
  esac`;
};

/** Bash splits `--flag=value` into three words. */
const buildBashScript = (root: Command): string => `_canary_rollout() {
  local current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD-1]}
  local before=("\${COMP_WORDS[@]:1:COMP_CWORD-1}")
  [[ $current != '=' ]] || current=
  [[ $previous != '=' ]] || previous=\${COMP_WORDS[COMP_CWORD-2]}
${buildCandidateLines(root)}
  COMPREPLY=($(compgen -W "$candidates" -- "$current"))
}
complete -o default -F _canary_rollout canary-rollout
`;

/** The last line lets the script work both from `source` and as a file in `$fpath`. */
const buildZshScript = (root: Command): string => `#compdef canary-rollout
_canary-rollout() {
  local current=$words[CURRENT] previous=$words[CURRENT-1]
  local -a before=("\${(@)words[2,CURRENT-1]}")
  if compset -P 1 '--*='; then previous=\${current%%=*}; fi
${buildCandidateLines(root)}
  if [[ -n $candidates ]]; then compadd -- \${=candidates}; else _files; fi
}
if [[ $funcstack[1] == _canary-rollout ]]; then _canary-rollout; else compdef _canary-rollout canary-rollout; fi
`;

export const buildCompletionScript = (root: Command, shell: (typeof COMPLETION_SHELLS)[number]): string =>
  shell === 'bash' ? buildBashScript(root) : buildZshScript(root);
