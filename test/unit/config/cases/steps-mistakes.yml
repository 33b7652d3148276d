inputs:
  steps: "- weight: 5\n  interval: 60\n- weight: 3\n  approval: yes\n- wieght: 50\n- 80\n- weight: 120\n"
