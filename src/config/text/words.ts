import { nearest } from '../../util/nearest.ts';

export { nearest };

const LONGEST = 80;
const CONTROL = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu;

/** A value of the user's in a message: one line, cut, in backticks. Reports escape it for where they show it. */
export const quote = (text: string): string => {
  const line = text.trim().replace(CONTROL, ' ');
  return `\`${line.length > LONGEST ? `${line.slice(0, LONGEST)}…` : line}\``;
};

/** The runner's own variables are not in the context `env`: there they would come out empty. */
const expressionFor = (name: string): string =>
  /^(?:GITHUB|RUNNER)_/.test(name) ? name.toLowerCase().replace('_', '.') : `env.${name}`;

/**
 * Variables of Azure Pipelines and make, of PowerShell, and of cmd. Commands have small letters:
 * https://github.com/microsoft/azure-pipelines-tasks/pull/10643
 */
const OF_OTHERS = /\$\(([A-Z][\w.]*|[a-z]+[A-Z]\w*)\)|\$env:(\w+)|%([A-Z_]{3,})%/;

const expressionOfOthers = (name: string): string => {
  if (/^Build\.Build(?:Id|Number)$/i.test(name)) return 'github.run_number';
  return /^Build\.SourceVersion$/i.test(name) ? 'github.sha' : expressionFor(name.replaceAll('.', '_'));
};

/** Describes an unexpanded variable in the text; null if there is none. */
export const unfilled = (text: string): string | null => {
  if (text.includes('${{'))
    return 'GitHub does not evaluate expressions in the config file. Set this input in the workflow';
  if (/\{\{.*\}\}/.test(text))
    return `\`{{ … }}\` is not evaluated. Workflow expressions start with \`$\`, as in \`\${{ … }}\``;
  const [other, ...names] = OF_OTHERS.exec(text) ?? [];
  if (other !== undefined)
    return `${quote(other)} is not expanded here. Use \`\${{ ${expressionOfOthers(names.join(''))} }}\` in the workflow`;
  if (text.includes('$('))
    return "Inputs do not go through a shell, so `$(…)` is not run. Run it in an earlier step and use that step's output";
  const name = /\$\{?([A-Za-z_]\w*)/.exec(text)?.[1];
  return name === undefined
    ? null
    : `The shell variable \`$${name}\` is not expanded here. Use \`\${{ ${expressionFor(name)} }}\` in the workflow`;
};

/** `` `a`, `b` `` */
export const listed = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

/** A sentence to append: the closest name, or else all valid names. */
export const suggestion = (name: string, known: readonly string[]): string => {
  const best = nearest(name, known);
  return best === null ? `. Valid values: ${listed(known)}` : `. Did you mean \`${best}\`?`;
};

/** A path below another: `metrics[1]` and `max` give `metrics[1].max`. */
export const below = (path: string, key: string | number): string => {
  if (typeof key === 'number') return `${path}[${key}]`;
  const name = key.replace(CONTROL, ' ').slice(0, LONGEST);
  return path === '' ? name : `${path}.${name}`;
};
