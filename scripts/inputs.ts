// Generates the sections of docs/reference/inputs.md. Each input is a heading, so that it can be linked.
import type { InputDefinition } from '../src/config/inputs/input-definition.ts';
import { INPUT_GROUPS } from '../src/config/inputs/inputs.ts';
import { formatInlineCode } from './tables.ts';

/** A literal default is shown as code; a description of one is left as it is. */
const formatInputDefault = ({ displayedDefault: text }: InputDefinition): string => {
  if (text === null) return 'none';
  return /^\S+$/.test(text) ? formatInlineCode(text) : text;
};

const formatInputType = ({ type, allowed }: InputDefinition): string =>
  type === 'choice' && allowed !== null ? allowed.map(formatInlineCode).join(', ') : type;

const renderInputSection = (input: InputDefinition): string =>
  [
    `### ${formatInlineCode(input.name)}`,
    [input.description, input.details].filter((part) => part !== null).join(' '),
    `*${formatInputType(input)}${input.inConfigFile ? '' : ', workflow-only'}.* Default: ${formatInputDefault(input)}. Example: ${formatInlineCode(input.example)}`,
  ].join('\n\n');

export const renderInputSections = (): string =>
  INPUT_GROUPS.flatMap(({ title, inputs }) => [`## ${title}`, ...inputs.map(renderInputSection)]).join('\n\n');
