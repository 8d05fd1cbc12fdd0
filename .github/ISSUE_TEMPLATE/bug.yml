name: Bug report
description: A wrong result, an error or a crash
body:
  - type: markdown
    attributes:
      value: Please report a vulnerability privately, as SECURITY.md describes.
  - type: textarea
    id: doctor
    attributes:
      label: Output of drey doctor
      description: Run `drey doctor` in a terminal. It prints drey's version, your platform and the engines that work there.
      render: text
    validations:
      required: true
  - type: textarea
    id: reproduction
    attributes:
      label: How to reproduce it
      description: The command or call, the model and the seed. Simulated data will do if yours are private.
    validations:
      required: true
  - type: textarea
    id: result
    attributes:
      label: What happened, and what you expected
      description: Include all messages. For a wrong result, give the value that you expected and its source, such as CmdStan.
    validations:
      required: true
  - type: input
    id: client
    attributes:
      label: Versions of R or Python and their packages
      description: If you called drey from brms, PyMC, NumPyro or another library.
