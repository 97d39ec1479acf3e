#compdef @PROGRAM@
# Completion for zsh, from `@PROGRAM@ completion zsh`.

_@PROGRAM@_lookup() {
  case $1 in
@TABLE@
    *) return 1 ;;
  esac
}

_@PROGRAM@() {
  local command=top position=1 option='' previous='' word result=1
  local -a entries
  for word in "${(@)words[2,CURRENT-1]}"; do
    if [[ -n $option ]]; then
      option=''
    elif [[ $word == -* ]]; then
      _@PROGRAM@_lookup "$command $word" && option=$word
    elif [[ $command == top ]]; then
      command=$word
    else
      position=$((position + 1)) previous=$word
    fi
  done
  [[ $PREFIX == --*=* ]] && option=${PREFIX%%=*} && compset -P 1 '*='

  entries=()
  if [[ -n $option ]]; then
    _@PROGRAM@_lookup "$command $option"
  elif [[ $PREFIX == -* ]]; then
    _@PROGRAM@_lookup "$command -"
  else
    { ((position == 2)) && _@PROGRAM@_lookup "$command after $previous"; } ||
      _@PROGRAM@_lookup "$command $position" || _@PROGRAM@_lookup "$command more" ||
      _@PROGRAM@_lookup "$command -"
  fi

  [[ -n ${(M)entries:#'<file>'} ]] && _files && result=0
  [[ -n ${(M)entries:#'<dir>'} ]] && _files -/ && result=0
  entries=(${entries:#'<'*})
  _describe argument entries && result=0
  return result
}

# The file is either loaded from $fpath as the function itself, or sourced.
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then
  _@PROGRAM@ "$@"
else
  compdef _@PROGRAM@ @PROGRAM@
fi
