// Formats values as the command line does.

export const NOTHING = '–';

export const ms = value => (value == null ? NOTHING : `${value.toFixed(value < 10 ? 1 : 0)} ms`);

export const percent = share =>
  share == null ? NOTHING : `${(share * 100).toFixed(share > 0 && share < 0.01 ? 1 : 0)} %`;

export const count = (number, thing) => `${number} ${thing}${number === 1 ? '' : 's'}`;

/** Joins the parts that are there. */
export const facts = (...all) => all.filter(Boolean).join(' · ');

/** Puts host-9 before host-10. */
export const ALPHABET = new Intl.Collator('en', { numeric: true });

export const NAMES_MAX = 8;

/** The first of many names. */
export const several = names =>
  [...names].sort(ALPHABET.compare).slice(0, NAMES_MAX).join(', ') +
  (names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '');

export function bytes(value) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  const scaled = value / 1024 ** unit;
  return `${scaled.toFixed(unit && scaled < 10 ? 1 : 0)} ${units[unit]}`;
}

export const rate = value => (value == null ? NOTHING : `${bytes(value)}/s`);

/** A duration in its two greatest units. */
export function duration(exact) {
  const seconds = Math.round(exact);
  const parts = [
    [seconds / 86400, 'd'],
    [(seconds % 86400) / 3600, 'h'],
    [(seconds % 3600) / 60, 'min'],
    [seconds % 60, 's'],
  ].map(([number, unit]) => [Math.floor(number), unit]);
  const first = parts.findIndex(([number]) => number > 0);
  return first < 0
    ? '0 s'
    : parts
        .slice(first, first + 2)
        .filter(([number]) => number)
        .flat()
        .join(' ');
}

export const moment = time =>
  new Date(time).toLocaleString(undefined, {
    year: new Date(time).getFullYear() === new Date().getFullYear() ? undefined : 'numeric',
    month: 'short',
    day: 'numeric',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
  });
