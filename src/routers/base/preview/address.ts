import { type Fields, textOf } from '../../../util/shape.ts';

/** `shop.example/pay`, as people would call it; null: the host is none, or stands for many. */
export const publicAddress = (host: unknown, path: unknown): string | null => {
  const name = textOf(host) ?? '';
  const place = (textOf(path) ?? '').replace(/[*].*$/s, '');
  return name === '' || name.includes('*') ? null : `${name}${place.startsWith('/') ? place : '/'}`;
};

/** The first of several members that has a text. */
export const firstText = (fields: Fields, ...members: readonly string[]): string | null =>
  members.flatMap((member) => textOf(fields[member]) ?? []).find((text) => text !== '') ?? null;
