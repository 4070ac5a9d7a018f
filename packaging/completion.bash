# Completion of commands and flags in bash, as `sluice COMMAND --help` lists them.
_sluice() {
  local current=${COMP_WORDS[COMP_CWORD]} help word has_flags=false
  local -a command=()
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    [[ $word == -- ]] && return
    [[ $word == -* ]] && has_flags=true # commands precede them
    $has_flags || command+=("$word")
  done
  help=$(sluice "${command[@]:0:3}" --help 2>/dev/null) || return
  if [[ $current == -* ]]; then
    mapfile -t COMPREPLY < <(compgen -W "$(grep -oE -- '--[a-z][a-z0-9.-]*[a-z0-9]' <<<"$help" | sort -u)" -- "$current")
  else
    mapfile -t COMPREPLY < <(compgen -W "$(sed -n '/^Subcommands:/,$ s/^  \([a-z][a-z-]*\) .*/\1/p' <<<"$help")" -- "$current")
  fi
}
complete -o default -F _sluice sluice
