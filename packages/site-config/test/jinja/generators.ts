/** Random Jinja templates and inventories. Expressions are mostly well typed, so that Ansible can render them. */
import fc from 'fast-check';

type Text = fc.Arbitrary<string>;

const pick = (choices: string): Text => fc.constantFrom(...choices.split(/\s*;\s*/u));

/** In a form, `$X` stands for a random form of the kind X. The first list of each kind ends the recursion. */
const GRAMMAR: Readonly<Record<string, readonly [leaves: string, forms: string]>> = {
  N: [
    'n0; n1; n2; 0; 1; 3; 2.0; 0.5; -2',
    `$N + $N; $N - $N; $N * $N; $N / 4; $N // 2; $N % 3; ($N); ($L) | length; ($A) | int; ($S) | float; ($N) | round(1); ($N) | round | int;
     ($N) | abs; [$N, $N] | max; [$N, $N] | sum; (2 ** 3); ($N if $A else $N)`,
  ],
  S: [
    String.raw`s0; s1; s2; ''; 'a'; "B c"; 'x\ny'; '%}'; '{{'; inventory_hostname; inventory_hostname_short; ansible_managed`,
    String.raw`$S ~ $A; $S + $S; $S + $N ~ $S; ($A) | string; ($A) | lower; ($S) | upper; ($S) | title; ($S) | capitalize; ($S) | trim; ($S).strip('a'); ($L) | join(',');
     ($S) | replace('a', $S); ($S) | comment; ($S) | comment('xml'); ($S) | comment(decoration='! '); ($S) | indent(2, first=$B); ($S)[1:]; ($S)[:-1]; ($S) | quote;
     ($A) | to_json; ($A) | to_nice_json; ('%-4s|%03d' % ($S, $N)); '%.1f' | format($N); '{}:{}'.format($S, $N); ($S) | basename; ($S) | dirname; ($S) | b64encode;
     ($S) | regex_replace('^(\\w+?)[ .]*(b|c)?$', '\\2<\\1>'); ($S) | regex_replace('a*', '-'); ($S) | regex_escape; ($S) | urlencode; ($S) | hash('md5'); ($S).ljust(4); missing | default($S);
     d0 | to_nice_yaml; d1 | to_yaml; people | to_nice_yaml(indent=2); hostvars[groups.gpu[0]].rack | string`,
  ],
  L: [
    `l0; l1; []; ['b', 'A', 'a']; groups.all; groups['gpu']; groups.spare; groups.top; groups | list; group_names`,
    `[$S, $S]; $L + $L; ($L) | sort; ($L) | sort(reverse=true); ($L) | unique | list; ($L) | reverse | list; ($L) | map('upper') | list; ($L) | select | list; ($L) | reject('eq', 'a') | list;
     ($L) | select('match', '[ab]') | list; ($S).split(); ($S) | regex_findall('[a-z]+'); ($S).split('a'); ($D).keys() | list; ($L)[1:]; [$L, $S] | flatten; range(3) | map('string') | list;
     people | selectattr('admin', 'defined') | map(attribute='name') | list; people | sort(attribute='name') | map(attribute='name') | list;
     ($D) | dict2items | map(attribute='key') | list; groups.gpu | map('extract', hostvars, 'inventory_hostname') | list`,
  ],
  D: ['d0; d1; {}', `{'z': $N, 'a': $S}; ($D) | combine($D); dict(k=$S)`],
  B: [
    'true; False; missing is defined; v0 is defined; d0.size is not defined; missing.a.b is undefined',
    `not $A; $B and $B or $B; $B or $B and not $B; ($B); ($A) == ($A); ($A) != ($A); $N < $N; $N <= $N < $N; $S in $L; $S not in $S; $S in $D; ($A) is none; ($A) is string;
     ($A) is not mapping; ($A) is number; ($A) is iterable; ($A) is sameas true; ($S) | bool; ($L) is any; ($L) is subset($L); missing is defined and missing > 1; ($N) is divisibleby 2; '1.10' is version('1.9', '>=')`,
  ],
  A: [
    'v0; v1; v2; v3; nothing; zero; off_; blank; no_items; x | default(1); y | d("-")',
    `$N; $S; $L; $D; $B; ($A or $A); ($A and $A); ($A if $A else $A); ($A) | default($A); ($A) | default($A, true); ($A) | ternary($A, $A); ($D).get('a', $A); ($D).first | default($A); ($L) | first | default(0)`,
  ],
  W: [';;;-', ';;;-'],
  T: [
    'a; _; ¶; _¶_; ¶¶; {_; }¶; {# note #}; _{#- a¶b -#}¶; {% raw %}¶{{ a }}{% endraw %}¶; {{ x | default("") }}',
    `$T$T$T; $T¶__$T; {{$W $A $W}}$T; {{ $S }}; {{ $N }}; {{ $B }}; {{ $S if $A }}; {%$W if $A $W%}$T{%$W endif $W%}¶$T; {% if $B %}¶$T{% elif $A %}$T{% else %}$T__{% endif %};
     {%$W for x in $L $W%}$T{{ x }}{{ loop.index }}$T{% endfor %}$T; {% for x in $L if x != 'a' %}{{ x }}{{ ',' if not loop.last }}{% else %}$T{% endfor %};
     {% for x in $D if $A %}$T{% endfor %}; {% for x, y in ($D).items() %}{{ x }}={{ y }}¶$T{% endfor %}; {% for x, y in ($D) | dictsort %}$T{% endfor %};
     {% set x = $A %}$T; {% if $A %}{% set y = $A %}{% endif %}$T{{ y | d }}; {% set y %}<$T>{% endset %}{{ y }};
     {% set ns = namespace(n=0) %}{% for x in $L %}{% set ns.n = ns.n + 1 %}{% endfor %}{{ ns.n }};
     {% set out = [] %}{% for x in $L %}{% set u = out.append(x) %}{% endfor %}{{ out }};
     {{ m($A) }}{{ m(1, y=$S) | upper }}`,
  ],
};

const known = new Map<string, Text>();

function forms(kind: string, depth: number): Text {
  const [leaves = '', inner = ''] = GRAMMAR[kind] ?? [];
  const expand = (form: string): Text =>
    fc
      .tuple(
        ...form
          .split(/\$([A-Z])/u)
          .map((part, at) =>
            at % 2 === 1
              ? forms(part, depth - 1)
              : fc.constant(kind === 'T' ? part.replaceAll('_', ' ').replaceAll('¶', '\n') : part),
          ),
      )
      .map((parts) => parts.join(''));
  const key = `${kind}${String(depth)}`;
  const result =
    known.get(key) ??
    (depth <= 0 ? pick(leaves) : fc.oneof(pick(leaves), { weight: 4, arbitrary: pick(inner) })).chain(expand);
  known.set(key, result);
  return result;
}

export const templates: Text = fc
  .tuple(
    fc.constantFrom('', '', '#jinja2: lstrip_blocks: True\n', '#jinja2: trim_blocks: False\n'),
    fc.constant('{% macro m(x, y=2) %}<{{ x }}{{ y }}>{% endmacro %}>'),
    forms('T', 4),
    forms('T', 3),
    fc.constantFrom('', '\n', '\n\n'),
  )
  .map((parts) => parts.join(''));

const numbers = pick('0; 1; -7; 12; 1.0; 2.50; 010');
const strings = pick(`""; a; "FALSE"; "true"; "7"; "yes"; " a b "; "it's"; /usr/lib/; a.b`);
const lists = fc.array(strings, { maxLength: 3 }).map((each) => `[${each.join(', ')}]`);
const values = fc.oneof(numbers, strings, lists, pick('no; True; ~; {}'));
const tables = fc
  .uniqueArray(fc.tuple(pick('z; a; B; size'), values), { selector: ([key]) => key })
  .map((entries) => `{${entries.map((entry) => entry.join(': ')).join(', ')}}`);

/** Its host `n2.example` renders the templates. */
export const inventories: Text = fc
  .record({
    n0: numbers,
    n1: numbers,
    n2: numbers,
    s0: strings,
    s1: strings,
    l0: lists,
    d0: tables,
    d1: tables,
    v0: values,
    v1: values,
    v2: values,
    v3: values,
  })
  .map(
    (variables) => `
all:
  children:
    top:
      children:
        gpu: {hosts: {n10: {rack: 2}, n2.example: {rack: 1}}}
      hosts: {z1: }
    spare:
  vars:
    nothing:
    zero: 0
    off_: false
    blank: ""
    no_items: []
    people: [{name: zoe, admin: no}, {name: Ada}]
    s2: "{{ s0 }}/{{ inventory_hostname }}"
    l1: "{{ l0 + ['c'] }}"
${Object.entries(variables)
  .map((entry) => `    ${entry.join(': ')}\n`)
  .join('')}`,
  );
