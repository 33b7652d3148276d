import { visible } from '../escape.ts';

/** Markup that is ours. */
export interface Html {
  readonly markup: string;
}

type Value = string | number | null | Html | readonly Value[];

const markupOf = (value: Value): string => {
  if (value === null) return '';
  if (typeof value === 'object') return 'markup' in value ? value.markup : value.map(markupOf).join('');
  return visible(String(value)).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
};

/** What stands in the template is ours; strings put in are hostile text, safe in elements and in quoted attributes. */
export const html = (strings: TemplateStringsArray, ...values: readonly Value[]): Html => ({
  markup: strings.map((text, index) => `${text}${markupOf(values[index] ?? null)}`).join(''),
});
