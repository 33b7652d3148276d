import { type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { copyOf } from '../base/weighted/entries.ts';

/** Where an action names its upstream; null: it leads to none (a redirect, an answer). */
export const upstreamAt = (action: Fields): { readonly at: string; readonly name: string } | null => {
  const pass = textOf(action['pass']);
  const proxied = textOf(fieldsOf(action['proxy'])['upstream']);
  if (pass !== null) return { at: '/action/pass', name: pass };
  return proxied === null ? null : { at: '/action/proxy/upstream', name: proxied };
};

/** The same action at another upstream. */
export const withUpstream = (action: unknown, name: string): Json => {
  const fields = fieldsOf(action);
  return textOf(fields['pass']) === null
    ? copyOf(fields, { proxy: copyOf(fieldsOf(fields['proxy']), { upstream: name }) })
    : copyOf(fields, { pass: name });
};
