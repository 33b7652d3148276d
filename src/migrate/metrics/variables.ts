import { ok, problem, type Result } from '../../base/util/units.ts';
import { quoteUserValue } from '../../config/text/words.ts';

/**
 * Replaces each `{{ name }}` in the text. `findValue` returns null for a variable that is unknown or secret, which
 * makes the substitution fail.
 */
export const substituteTemplateVariables = (
  text: string,
  findValue: (name: string) => string | null,
): Result<string, string> => {
  const unresolved: string[] = [];
  const result = text.replace(/\{\{([^{}]*)\}\}/g, (placeholder: string, name: string) => {
    const value = findValue(name.trim());
    if (value === null) unresolved.push(placeholder);
    return value ?? placeholder;
  });
  const [first] = unresolved;
  if (first !== undefined) return problem(`${quoteUserValue(first)} is a secret or has no value in the sources`);
  return ok(result);
};
