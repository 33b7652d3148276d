import { quote } from '../../config/text/words.ts';
import { ok, problem, type Result } from '../../util/units.ts';

/** A text with each `{{ name }}` put in. `find` gives null for what has no value that may be printed. */
export const filled = (text: string, find: (name: string) => string | null): Result<string, string> => {
  const unknown: string[] = [];
  const whole = text.replace(/\{\{([^{}]*)\}\}/g, (use: string, name: string) => {
    const value = find(name.trim());
    if (value === null) unknown.push(use);
    return value ?? use;
  });
  const [first] = unknown;
  return first === undefined ? ok(whole) : problem(`${quote(first)} is a secret or has no value in the sources`);
};
