#compdef sluice
# Completion of commands and flags in zsh, as `sluice COMMAND --help` lists them.
local word help has_flags=false
local -a subcommand choices
for word in $words[2,CURRENT-1]; do
  [[ $word == -- ]] && { _files; return }
  [[ $word == -* ]] && has_flags=true # commands precede them
  $has_flags || subcommand+=("$word")
done
help=$(sluice $subcommand[1,3] --help 2>/dev/null)
if [[ $words[CURRENT] == -* ]]; then
  choices=($(grep -oE -- '--[a-z][a-z0-9.-]*[a-z0-9]' <<<$help | sort -u))
else
  choices=($(sed -n '/^Subcommands:/,$ s/^  \([a-z][a-z-]*\) .*/\1/p' <<<$help))
fi
compadd -- $choices || _files
