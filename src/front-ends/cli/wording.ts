// Messages are worded for a GitHub workflow, so the CLI replaces workflow phrases when it displays them. The `result`
// output keeps the original text.
import { ALL_COMMANDS } from '../../config/inputs/commands.ts';
import { findInputDefinition } from '../../config/inputs/inputs.ts';

const TERMINAL_PHRASES: readonly (readonly [workflowPhrase: RegExp, replacement: string])[] = [
  [/\b(the) workflow (run (?:was cancelled|ended))/gi, '$1 $2'],
  [/\b([Rr]un) the workflow again/g, '$1 the command again'],
  [/\b([Rr]e-?run) (?:the|this) (?:release job|job|workflow)\b/g, '$1 the command'],
  [/\b([Ss]et [^.|\n]{1,40}?) in the workflow or the config file/g, '$1 with a flag or in the config file'],
  [/\b([Ss]et [^.|\n]{1,40}?) in the workflow\b/g, '$1 with a flag'],
  [/\bSet it under `env` of this step/g, 'Export it in your shell'],
  [/\benvironment variables of the step\b/g, 'environment variables'],
  [/\ban input of the step\b/g, 'a flag'],
  [/\bCheck that the repository is checked out before this step/g, 'Check the path and the current directory'],
  [/\bAdd a checkout step and the same\b/g, 'Run it in the repository, and add the same'],
  [/\bAdd the input, and check out\b/g, "Add the release's `--tag`, `--helm` or `--apply`, and check out"],
  [/\bneeds the release's `(helm|apply)` input and files/g, "needs the release's files, and its `--tag` or `--$1`"],
  [/ outside the concurrency group of the releases/g, ''],
  // "This step" can also mean a step of the rollout, so only these phrases are replaced.
  [/(` to|instead of|Deployments of|replace it before) this step\b/g, '$1 this command'],
  [/\bthis step has no\b/g, 'this command has no'],
  [/\b([Tt]his|[Tt]he) job\b(?! summary| that| when| `permissions)/g, '$1 command'],
  [/\bthe job summary\b/g, 'the full report'],
  [/\b([Tt])(?:he|his) runner(?= can| itself| is lost|\.)/g, '$1his machine'],
  [/\b(a) runner (that|inside)\b/g, '$1 machine $2'],
  [/\. If it comes from another job, note that GitHub [^[|\n]*\w/g, ''],
];

/** Kubernetes objects and workflows have keys of the same names, which a message may quote. */
const AMBIGUOUS_INPUTS = ['command', 'config', 'environment', 'services'];

/** Turns `helm: upgrade shop` into its flag. Advice for an input that the config file takes is right as it is. */
const formatInputAsFlag = (code: string, name: string, value: string): string => {
  const needsFlag = name === 'deployment' || findInputDefinition(name)?.inConfigFile === false;
  if (!needsFlag || AMBIGUOUS_INPUTS.includes(name)) return code;
  const isShellWord = /^(?:[\w./:@=,-]+|"[\w.-]+"|'[^']*')$/.test(value);
  return `\`--${name} ${isShellWord ? value : `'${value.replaceAll("'", "'\\''")}'`}\``;
};

const rewordProse = (text: string, programName: string): string => {
  let message = text
    .replace(new RegExp(`(?:a job with )?\`command: (${ALL_COMMANDS.join('|')})\``, 'g'), `\`${programName} $1\``)
    .replace(/`([a-z-]+): ([^`\n]+)`/g, formatInputAsFlag)
    .replace(new RegExp(`(\`${programName} \\w+)\` (?:and|with) \`(--)`, 'g'), '$1 $2');
  for (const [phrase, replacement] of TERMINAL_PHRASES) message = message.replace(phrase, replacement);
  return message;
};

const CODE_BLOCK_OR_LINE = /^(?<fence>`{3,})\w*\n[\s\S]*?\n\k<fence>$|^.+$/gm;

/** Code blocks are left alone, because they quote pod logs and manifests. */
export const rewordMessageForCli = (text: string, programName: string): string =>
  text.replace(CODE_BLOCK_OR_LINE, (part, fence?: string) =>
    fence === undefined ? rewordProse(part, programName) : part,
  );
