/** Says why a setting cannot be changed here. @param by an option, or else a variable */
export function Overruled({ by }: { by: string }) {
  return (
    <>
      The peer was started with <code class="nowrap">{by}</code>, which overrules this page. To make changes here, start
      it without that {by.startsWith('-') ? 'option' : 'variable'}.
      {by === '--label' && (
        <>
          {' '}
          A background peer keeps its options until you add <code class="nowrap">--fresh</code>.
        </>
      )}
    </>
  );
}
