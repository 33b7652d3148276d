// Messages are worded for a GitHub workflow, so the CLI replaces workflow phrases when it displays them. The `result`
// output keeps the original text.
import { ALL_COMMANDS } from '../config/inputs/commands.ts';

export const rewordMessageForCli = (text: string, programName: string): string =>
  text
    .replace(new RegExp(`(?:a job with )?\`command: (${ALL_COMMANDS.join('|')})\``, 'g'), `\`${programName} $1\``)
    .replace(/\b(the) workflow (run was cancelled)/gi, '$1 $2')
    .replace(/\brun the workflow again/g, 'run the command again')
    .replace(/\b([Rr]e-?run) the (?:job|workflow)\b/g, '$1 the command')
    .replace(/\bSet it in the workflow or the config file/g, 'Set it with a flag or in the config file')
    .replace(/\bSet it in the workflow\b/g, 'Set it with a flag')
    .replace(/\. If it comes from another job, note that GitHub [^[|\n]*\w/g, '');
