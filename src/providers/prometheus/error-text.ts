const LONGEST = 200;
const CONTROL = /[\s\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu;

export const oneLine = (text: string): string => text.replace(CONTROL, ' ').trim();
export const cut = (text: string): string => (text.length > LONGEST ? `${text.slice(0, LONGEST)}…` : text);

/**
 * What a store says beside a refusal, on one line and cut: others wrote it. Prometheus and its kin say it in `error`, the
 * gateways before them in `message`, or in plain words. null: nothing, or a whole page.
 */
export const wordsOf = (body: string): string | null => {
  const reason =
    textIn(parseJson(body), 0) ?? /<title>([^<]*)/i.exec(body)?.[1] ?? (/^\s*[<{[]/.test(body) ? '' : body);
  return cut(oneLine(reason.slice(0, 4 * LONGEST)).replace(/\.$/, '')) || null;
};

export const parseJson = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
};

const textIn = (value: unknown, depth: number): string | null => {
  if (typeof value === 'string') return value;
  if (typeof value !== 'object' || value === null || depth > 2) return null;
  const fields = new Map(Object.entries(value));
  return (
    ['error', 'message', 'detail'].map((key) => textIn(fields.get(key), depth + 1)).find((one) => one !== null) ?? null
  );
};
